// Keeps the untouched files of a target's last build stage, so that the next build can move them into its own stage
// instead of writing them again.

import { mkdir, readFile, realpath, rename, rmdir, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type AnyPlan, launchHas } from '@idunn/config';
import { type Clock, type Digest, digestBytes, digestJson, freeRoomAt } from '@idunn/kernel';
import { type FileSystem, hasFileSystem } from '@idunn/kernel/trees';
import { KEPT } from '../cache/directory-names.ts';
import type { StageId } from '../ports/source-port.ts';
import type { KeptStages } from '../ports/stage-port.ts';
import { stagePaths, targetOf } from '../source/stage-paths.ts';
import { isErrno, removeTree } from './files.ts';
import { inEveryRoot, inRoot } from './root-links.ts';
import { type SpareFiles, StageFiles, type WrittenFile } from './stage-files.ts';

/** With less free than this, the disk counts as full. */
const MIN_FREE = { bytes: 1_024 ** 3, inodes: 100_000 } as const;
/**
 * Stages are kept only on these file systems, which update the ctime at once, even for a write through a memory
 * mapping. Others, such as tmpfs, may not.
 */
const FILE_SYSTEMS: readonly FileSystem[] = ['ext4', 'xfs', 'btrfs', 'overlay'];
const SPARE = 'spare';
const LIST = 'files.json';

export const keptStageDirectory = (cache: string, target: string): string =>
  join(inRoot(join(cache, KEPT), 'cache', target), target);

/** A kept stage is reused only if this digest is unchanged. So `--no-cache` or a changed runner gets a fresh stage. */
const reuseKey = ({ runners, cacheClearedBy }: AnyPlan): Digest =>
  digestJson({ runners, cacheClearedBy: cacheClearedBy ?? null });

interface KeptStagesOptions {
  readonly cache: string;
  readonly stages: string;
  readonly clock: Clock;
}

export function createKeptStages({ cache, stages, clock }: KeptStagesOptions) {
  const building = new Map<string, { readonly stage: StageId; readonly files: StageFiles }>();
  /**
   * The kept stages are recorded only in memory. Their files are not synced, so a later process must not trust them.
   */
  const keptByTarget = new Map<string, { readonly scope: Digest; readonly list: Digest }>();

  function filesOf(stage: StageId): StageFiles | undefined {
    const build = building.get(targetOf(stage));
    return build?.stage === stage ? build.files : undefined;
  }

  /**
   * Moves the kept stage into the new stage's directory, so that deleting the new stage also deletes the unused files,
   * even after a crash. Returns the kept files, or `null` if they must not be reused.
   */
  async function takeOver(plan: AnyPlan, stage: StageId): Promise<SpareFiles | null> {
    const last = keptByTarget.get(plan.target);
    keptByTarget.delete(plan.target);
    const spare = join(stagePaths(stages, stage).root, SPARE);
    await rename(keptStageDirectory(cache, plan.target), spare);
    if (last?.scope !== reuseKey(plan)) return null;
    const text = await readFile(join(spare, LIST), 'utf8');
    if (digestBytes(text) !== last.list) return null;
    return { tree: join(spare, 'tree'), files: new Map(JSON.parse(text) as [string, WrittenFile][]) };
  }

  async function keep(plan: AnyPlan, stage: StageId): Promise<void> {
    const place = keptStageDirectory(cache, plan.target);
    await removeTree(place);
    const spare = await filesOf(stage)?.prune();
    if (!spare || (await isFull(spare.tree))) return;
    const text = JSON.stringify([...spare.files]);
    await mkdir(place, { recursive: true, mode: 0o700 });
    await writeFile(join(place, LIST), text);
    await rename(spare.tree, join(place, 'tree'));
    keptByTarget.set(plan.target, { scope: reuseKey(plan), list: digestBytes(text) });
    // Freeing a directory may wait for the disk, so no deployment waits for it. The next build deletes what is left.
    const leftovers = join(place, SPARE);
    await rename(join(stagePaths(stages, stage).root, SPARE), leftovers);
    void removeTree(leftovers, undefined, rmdir).catch(diskErrorAsNull);
  }

  async function makeRoom(): Promise<void> {
    for (const place of await inEveryRoot(join(cache, KEPT), 'cache')) {
      if (await isFull(dirname(place)).catch(diskErrorAsNull)) await removeTree(place);
    }
  }

  return {
    filesOf,
    async open(plan, stage) {
      building.delete(plan.target);
      if (process.platform !== 'linux') return undefined;
      if (!hasFileSystem(await statfs(stagePaths(stages, stage).root), FILE_SYSTEMS)) return undefined;
      const spare = await takeOver(plan, stage).catch(diskErrorAsNull);
      const tree = await realpath(stagePaths(stages, stage).tree);
      const buildsOnlyImages = launchHas(plan.launch, 'keeps-images') || plan.steps[0]?.dockerfile !== undefined;
      const files = new StageFiles(tree, spare, clock.wallMs(), buildsOnlyImages);
      building.set(plan.target, { stage, files });
      return files;
    },
    close: (target) => void building.delete(target),
    keep: (plan, stage) => keep(plan, stage).catch(diskErrorAsNull),
    makeRoom: () => makeRoom().catch(diskErrorAsNull),
  } satisfies KeptStages;
}

export async function isFull(directory: string): Promise<boolean> {
  const { bytes, inodes } = await freeRoomAt(directory);
  return bytes < MIN_FREE.bytes || inodes < MIN_FREE.inodes;
}

/** Ignores a file system error. A cache only saves time, so its errors must not fail a build. */
export function diskErrorAsNull(error: unknown): null {
  if (isErrno(error)) return null;
  throw error;
}
