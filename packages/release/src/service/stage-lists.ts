import { posix } from 'node:path';
import { type AnyPlan, type ArtifactFile, namedBuild } from '@idunn/config';
import { type Digest, isWithin, ON_WINDOWS, type Outcome } from '@idunn/kernel';
import { isWorthSharing } from '../adapters/install-files.ts';
import type { StageId, TreeListener } from '../ports/source-port.ts';
import { ListedTree, NEEDS_WHOLE_TREE } from '../source/listed-tree.ts';
import { targetOf } from '../source/stage-paths.ts';
import type { ReleaseServicePorts } from './ports.ts';

/**
 * The cache of digests is rewritten only if a build stages more uncached blobs than this. Below these limits, rewriting
 * costs more than it saves.
 */
const UNKNOWN_BLOBS = { files: 64, bytes: 1_048_576 } as const;

/**
 * Avoids writing source files that a build does not need. If no step runs in the tree, only the needed files are
 * staged, and a list of all files stays in memory until sealing. Such a stage is not marked as complete, so it is made
 * again after a restart. If a step does run in the tree, files kept from the last stage are moved into it.
 */
export function createStageLists({ stages, releases, blobs, keptStages }: ReleaseServicePorts) {
  const lists = new Map<string, { readonly stage: StageId; readonly digest: Digest; readonly tree: ListedTree }>();
  const listOf = (stage: StageId) => [lists.get(targetOf(stage))].find((list) => list?.stage === stage);

  return {
    has: (stage: StageId): boolean => listOf(stage) !== undefined,

    async digestOf(stage: StageId): Promise<Digest | null> {
      const list = listOf(stage);
      return list !== undefined && (await stages.list()).includes(stage) ? list.digest : null;
    },

    /** The steps change the list, so it is given out once. */
    take(stage: StageId): ListedTree | undefined {
      const list = listOf(stage);
      lists.delete(targetOf(stage));
      return list?.tree;
    },

    async stage(
      plan: AnyPlan,
      stage: StageId,
      how: 'whole' | undefined,
      copy: (listener?: TreeListener) => Promise<Outcome<Digest>>,
    ): Promise<Outcome<Digest>> {
      lists.delete(plan.target);
      const needed = how === 'whole' ? null : pathsOfSteps(plan);
      keptStages?.close(plan.target);
      const files = needed === null && plan.steps.length > 0 ? await keptStages?.open(plan, stage) : undefined;
      if ((needed === null && files === undefined) || blobs === undefined) return copy();

      const [cachedDigests, shareable] = await Promise.all([
        blobs.read(plan),
        needed && releases.shareable?.(plan.target),
      ]);
      const spare = new Map<string, ArtifactFile>();
      const tree = new ListedTree();
      const stagedBlobs = new Map<string, Pick<ArtifactFile, 'digest' | 'bytes'>>();
      const uncached = { files: 0, bytes: 0 };
      const staged = await copy({
        // Returns true if the source need not write this file: the last stage has it, or the last release has it and no
        // step looks at it.
        takes(path, blob, executable) {
          const cached = cachedDigests.get(blob);
          if (cached === undefined) return false;
          const file = { path, digest: cached.digest, bytes: cached.bytes, executable };
          if (files?.hasSpare(file) === true) spare.set(path, file);
          else if (shareable?.has(cached.digest) === true && !needed?.some((top) => overlap(path, top))) tree.add(file);
          else return false;
          stagedBlobs.set(blob, cached);
          return true;
        },
        staged(file, blob) {
          (files ?? tree).add(file);
          if (file.link !== undefined) return;
          stagedBlobs.set(blob, file);
          if (cachedDigests.has(blob)) return;
          uncached.files += 1;
          uncached.bytes += file.bytes;
        },
      });

      if (!staged.ok) return staged;
      if ((await files?.fill([...spare.values()])) === false) return NEEDS_WHOLE_TREE;
      // An empty list needs no entry: a source that does not call the listener has staged its whole tree.
      if (tree.size > 0) lists.set(plan.target, { stage, digest: staged.value, tree });
      const isStale = uncached.files > UNKNOWN_BLOBS.files || uncached.bytes > UNKNOWN_BLOBS.bytes;
      if (isStale && isWorthSharing(stagedBlobs)) await blobs.write(plan, stagedBlobs);
      return staged;
    },
  };
}

const overlap = (left: string, right: string): boolean => isWithin(left, right) || isWithin(right, left);

/**
 * The paths that the step cache looks at in the stage. `null` if the build needs its whole tree: a step runs in it, a
 * step reads what another one made, or a carried build replaces it.
 */
function pathsOfSteps(plan: AnyPlan): readonly string[] | null {
  if (ON_WINDOWS || namedBuild(plan) !== null) return null;
  const paths: string[] = [];
  const earlierOutputs: string[] = [];
  for (const { cache, cwd } of plan.steps) {
    if (cache === undefined) return null;
    const stepPaths = [...cache.inputs, ...cache.outputs, posix.join(cwd, 'binding.gyp')];
    if (stepPaths.some((path) => earlierOutputs.some((output) => overlap(path, output)))) return null;
    paths.push(...stepPaths);
    earlierOutputs.push(...cache.outputs);
  }
  return paths;
}
