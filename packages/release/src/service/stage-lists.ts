import { posix } from 'node:path';
import { type Digest, ON_WINDOWS, type Outcome } from '@idunn/kernel';
import { isWorthSharing } from '../adapters/install-files.ts';
import type { ArtifactFile } from '../model/sealed-release.ts';
import type { AnyPlan } from '../model/site.ts';
import type { StageId, TreeListener } from '../ports/source-port.ts';
import { ListedTree } from '../source/listed-tree.ts';
import { targetOf } from '../source/stage-paths.ts';
import { isWithin } from '../source/tree-path.ts';
import type { ReleaseServicePorts } from './ports.ts';

/** While a build stages at most this many blobs that have no cached digest, rewriting the cache costs more. */
const UNKNOWN_BLOBS = { files: 64, bytes: 1_048_576 } as const;

/**
 * Stages only what a build needs, if no step runs in its tree, and keeps the list of all files until the seal. The list
 * is in memory. After a restart such a stage has no mark, and so is made again.
 */
export function createStageLists({ stages, releases, blobs }: ReleaseServicePorts) {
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
      if (needed === null || blobs === undefined) return copy();
      const [known, held] = await Promise.all([blobs.read(plan), releases.shareable?.(plan.target)]);
      const tree = new ListedTree();
      const seen = new Map<string, Pick<ArtifactFile, 'digest' | 'bytes'>>();
      const unknown = { files: 0, bytes: 0 };
      const staged = await copy({
        takes(path, blob, executable) {
          const found = known.get(blob);
          if (found === undefined || held?.has(found.digest) !== true) return false;
          if (needed.some((top) => overlap(path, top))) return false;
          tree.add({ path, digest: found.digest, bytes: found.bytes, executable });
          seen.set(blob, found);
          return true;
        },
        staged(file, blob) {
          tree.add(file);
          if (file.link !== undefined) return;
          seen.set(blob, file);
          if (known.has(blob)) return;
          unknown.files += 1;
          unknown.bytes += file.bytes;
        },
      });
      // A source that does not list has staged its whole tree.
      if (!staged.ok || tree.size === 0) return staged;
      lists.set(plan.target, { stage, digest: staged.value, tree });
      const isStale = unknown.files > UNKNOWN_BLOBS.files || unknown.bytes > UNKNOWN_BLOBS.bytes;
      if (isStale && isWorthSharing(seen)) await blobs.write(plan, seen);
      return staged;
    },
  };
}

const overlap = (left: string, right: string): boolean => isWithin(left, right) || isWithin(right, left);

/**
 * The paths that the step cache looks at in the stage. `null` if the build needs its whole tree: a step runs in it, a
 * step reads what another one made, or a carried build replaces it.
 */
function pathsOfSteps({ steps, source }: AnyPlan): readonly string[] | null {
  if (ON_WINDOWS || (source.authorization?.build ?? null) !== null) return null;
  const paths: string[] = [];
  const made: string[] = [];
  for (const { cache, cwd } of steps) {
    if (cache === undefined) return null;
    const own = [...cache.inputs, ...cache.outputs, posix.join(cwd, 'binding.gyp')];
    if (own.some((path) => made.some((output) => overlap(path, output)))) return null;
    paths.push(...own);
    made.push(...cache.outputs);
  }
  return paths;
}
