import { lstat, mkdir, readdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { AnyPlan, PlannedStep } from '@idunn/config';
import { digestJson, type Outcome } from '@idunn/kernel';
import { absentAsNull, removeTree } from '../adapters/files.ts';
import { diskErrorAsNull, isFull } from '../adapters/kept-stages.ts';
import { inEveryRoot, inRoot } from '../adapters/root-links.ts';
import { TreeTooLarge, walk } from '../adapters/walk.ts';
import type { StageId } from '../ports/source-port.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { TOOL_CACHES } from './directory-names.ts';
import { obstacleAbove, outermost } from './listing.ts';

/** Only these parts of a step's home are kept, so no setting, login or installed program reaches the next build. */
const CACHES = [
  // pip, uv, Poetry, Yarn 1, Corepack, node-gyp and Go's compiler
  '.cache',
  '.npm',
  '.local/share/pnpm/store',
  '.yarn/berry/cache',
  'go/pkg/mod',
  '.m2/repository',
  '.m2/wrapper',
  '.gradle/caches',
  '.gradle/wrapper',
  '.bundle/cache',
  '.cargo/registry',
  '.cargo/git',
];
/** Holds the `cacheDirectories` of each step. */
const OF_STEPS = 'steps';
const TARGET_LIMIT_BYTES = 2 * 1_024 ** 3;

export const toolCacheDirectory = (cache: string, target: string): string =>
  join(inRoot(join(cache, TOOL_CACHES), 'cache', target), target);

/**
 * Names the directory of a plan's caches. `--no-cache` changes the name, and so starts with empty caches. Another kind
 * of runner does too, because it must not trust what a sandbox left.
 */
const scopeOf = ({ runners, cacheClearedBy }: AnyPlan): string =>
  digestJson([Object.values(runners).map(({ kind }) => kind), cacheClearedBy ?? null]).slice(-16);

export type ToolCaches = ReturnType<typeof createToolCaches>;

/** Moves tools' caches into a step's home or tree, and out again. That needs no mount, so it works with any runner. */
export function createToolCaches(cache: string, stages: string) {
  const keptFor = (plan: AnyPlan): string => join(toolCacheDirectory(cache, plan.target), scopeOf(plan));

  async function trim(plan: AnyPlan): Promise<void> {
    const [directory, kept] = [toolCacheDirectory(cache, plan.target), keptFor(plan)];
    for (const name of await readdir(directory)) if (name !== scopeOf(plan)) await removeTree(join(directory, name));
    let leftBytes = (await isFull(directory)) ? 0 : TARGET_LIMIT_BYTES;
    for (const path of [...CACHES, OF_STEPS]) {
      const bytes = await bytesIn(join(kept, path));
      if (bytes <= leftBytes) leftBytes -= bytes;
      else await removeTree(join(kept, path));
    }
  }

  return {
    async lend<T extends Outcome<unknown>>(
      plan: AnyPlan,
      stage: StageId,
      run: () => Promise<T>,
      step?: PlannedStep,
      say?: (text: string) => void,
    ): Promise<T> {
      const { home, tree } = stagePaths(stages, stage);
      const lent = CACHES.map((path) => ({ kept: keptFor(plan), at: home, path }));
      for (const path of outermost(step?.cacheDirectories ?? [])) {
        // Skip a path that already exists: what the source or an earlier step put there belongs to the release.
        if ((await obstacleAbove(tree, path)) === null && (await lstat(join(tree, path)).catch(absentAsNull)) === null)
          lent.push({ kept: join(keptFor(plan), OF_STEPS, step?.id ?? ''), at: tree, path });
      }
      await mkdir(keptFor(plan), { recursive: true, mode: 0o700 }).catch(diskErrorAsNull);
      for (const { kept, at, path } of lent) await move(kept, at, path).catch(diskErrorAsNull);
      const ran = await run();
      for (const path of (ran.ok && step?.cacheDirectories) || []) {
        const isLent = lent.some((one) => one.at === tree && `${path}/`.startsWith(`${one.path}/`));
        if (!isLent) say?.(`${path} of cache_directories is not kept, because it existed before this step`);
        else if ((await lstat(join(tree, path)).catch(() => null)) === null)
          say?.(`the step did not create ${path} of cache_directories; check its spelling`);
      }
      for (const { kept, at, path } of lent) await move(at, kept, path).catch(diskErrorAsNull);
      return ran;
    },
    /** A cache that exceeds the limit is dropped whole, because a tool may not cope with a part of it. */
    trim: (plan: AnyPlan) => trim(plan).catch(diskErrorAsNull),
    /** Deletes all stored caches. Those of a running step stay, because they are in its home. */
    async clearAll(): Promise<void> {
      for (const place of await inEveryRoot(join(cache, TOOL_CACHES), 'cache'))
        await removeTree(place).catch(diskErrorAsNull);
    },
  };
}

/** Moves a directory, unless a link is on its path. A step could have made one that leads anywhere (I11). */
async function move(from: string, to: string, path: string): Promise<void> {
  if ((await lstat(join(from, path)).catch(absentAsNull))?.isDirectory() !== true) return;
  if (((await obstacleAbove(from, path)) ?? (await obstacleAbove(to, path))) !== null) return;
  await mkdir(dirname(join(to, path)), { recursive: true, mode: 0o755 });
  await rename(join(from, path), join(to, path));
}

async function bytesIn(directory: string): Promise<number> {
  try {
    return (await walk(directory)).reduce((sum, entry) => sum + (entry.kind === 'file' ? entry.bytes : 0), 0);
  } catch (error) {
    return error instanceof TreeTooLarge ? Number.POSITIVE_INFINITY : (absentAsNull(error) ?? 0);
  }
}
