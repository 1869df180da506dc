import { mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Clock, canonicalJson, isWithin, ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DigestMemo } from '../adapters/digest-memo.ts';
import { removeTree } from '../adapters/files.ts';
import { inRoot, namesInEveryRoot } from '../adapters/root-links.ts';
import type { StageFiles } from '../adapters/stage-files.ts';
import { ENTRIES_LIMIT, TreeTooLarge, type Walked, walk } from '../adapters/walk.ts';
import type { StageId } from '../ports/source-port.ts';
import type { CachedStep, StepCachePort } from '../ports/step-cache-port.ts';
import type { ListedTree } from '../source/listed-tree.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { whyBypassed } from './bypass.ts';
import { STEPS } from './directory-names.ts';
import { type CacheEntry, evictEntries, keepEntry, openEntry } from './entries.ts';
import { cacheKey } from './key.ts';
import { copyListing, entriesAt, listingOf, obstacleAbove, outermost, type TreeListing } from './listing.ts';
import { toolsOf } from './tools.ts';

export interface StepCacheOptions {
  /** The fleet's cache directory. */
  readonly cache: string;
  readonly stages: string;
  readonly digests: DigestMemo;
  readonly clock: Clock;
  readonly filesOf?: (stage: StageId) => StageFiles | undefined;
}

type Step = CachedStep['step'];

/** Each target has its own directory, so one target's step cannot affect what another target gets. */
export const stepCacheDirectory = (cache: string, target: string): string =>
  join(inRoot(join(cache, STEPS), 'cache', target), target);

export function createStepCache({ cache, stages, digests, clock, filesOf }: StepCacheOptions): StepCachePort {
  return {
    evict: (plan) => evictEntries(stepCacheDirectory(cache, plan.target), plan),
    targets: () => namesInEveryRoot(join(cache, STEPS), 'cache'),
    clear: (target) => removeTree(stepCacheDirectory(cache, target)),

    async look({ plan, step, grant, stage, listed: list }) {
      // On Windows, the cache key would not cover the machine's compilers.
      if (ON_WINDOWS) return ok({ bypassed: 'Windows has no step cache' });
      const directory = stepCacheDirectory(cache, plan.target);
      const { root, tree } = stagePaths(stages, stage);
      const listed = await withinLimit(step, () => inputsOf(tree, step));
      if (!listed.ok) return listed;
      const inputs = listed.value;
      if (list?.holdsExactly(step.cache.inputs, inputs.files) === false) return inputChanged(step);
      const bypassed = await whyBypassed(tree, step, inputs);
      if (bypassed !== null) return ok({ bypassed });
      const key = cacheKey(plan, { step, grant, inputs, tools: await toolsOf(grant, digests) });
      return ok({
        key,
        async restore() {
          const entry = await openEntry(directory, key, clock.wallMs());
          if (entry === null) return ok('absent');
          return list === undefined
            ? restore(entry, step, { root, tree }, clock.wallMs(), filesOf?.(stage))
            : addTo(list, entry, step, tree);
        },
        async prepare(apart) {
          const to = stagePaths(stages, apart).tree;
          await mkdir(join(to, step.cwd), { recursive: true, mode: 0o755 });
          if (await copyListing(tree, to, inputs, clock.wallMs())) return ok('prepared');
          return inputChanged(step);
        },
        keep: (apart) =>
          withinLimit(step, async () => {
            const ran = stagePaths(stages, apart).tree;
            const entries = await walk(ran);
            const outputs = await outputsAmong(ran, entries, step, inputs);
            if (!outputs.ok) return outputs;
            const bytes = entries.reduce((sum, entry) => sum + (entry.kind === 'file' ? entry.bytes : 0), 0);
            const about = { key, step: step.id, clearedBy: plan.cacheClearedBy ?? null, bytes };
            await keepEntry(directory, about, { tree: ran, listing: await listingOf(ran, outputs.value) });
            return ok(bytes);
          }),
      });
    },
  };
}

/** A missing input is not an error. Its absence is part of the key. */
async function inputsOf(tree: string, step: Step): Promise<Outcome<TreeListing>> {
  const entries: (readonly Walked[])[] = [];
  for (const path of outermost(step.cache.inputs)) {
    const obstacle = await obstacleAbove(tree, path);
    if (obstacle !== null) return uncacheable(step, `its input ${path} lies below ${obstacle}, which is no directory`);
    entries.push(await entriesAt(tree, path));
  }
  return ok(await listingOf(tree, entries.flat()));
}

/**
 * Only the outputs are copied to the build. Any other change would be silently missing from the release, so it is
 * refused.
 */
async function outputsAmong(
  ran: string,
  entries: readonly Walked[],
  step: Step,
  inputs: TreeListing,
): Promise<Outcome<readonly Walked[]>> {
  const { outputs } = step.cache;
  const isOutput = ({ path }: { readonly path: string }): boolean => outputs.some((output) => isWithin(path, output));
  const missing = outputs.find((output) => entries.every(({ path }) => path !== output));
  if (missing !== undefined) return uncacheable(step, `it did not make its output ${missing}`);
  const given = new Set(inputs.files.map(({ path }) => path));
  const stray = entries.find((entry) => entry.kind !== 'directory' && !isOutput(entry) && !given.has(entry.path));
  if (stray !== undefined) return uncacheable(step, `it made ${stray.path}, which is not in cache.outputs`);
  const odd = entries.find(({ kind }) => kind === 'other');
  if (odd !== undefined) return uncacheable(step, `${odd.path} is no regular file or link, or its name is not UTF-8`);
  const { files } = await listingOf(
    ran,
    entries.filter((entry) => !isOutput(entry)),
  );
  const left = new Map(files.map((file) => [file.path, canonicalJson(file)]));
  const changed = inputs.files.find((file) => !isOutput(file) && left.get(file.path) !== canonicalJson(file));
  if (changed !== undefined)
    return uncacheable(step, `it changed its input ${changed.path}, which is not in cache.outputs`);
  return ok(entries.filter(isOutput));
}

/** Copies to a directory next to the tree first, so a damaged entry leaves the tree unchanged. */
async function restore(
  { tree: kept, listing }: CacheEntry,
  step: Step,
  { root, tree }: { readonly root: string; readonly tree: string },
  nowMs: number,
  staged: StageFiles | undefined,
): Promise<Outcome<'restored' | 'damaged'>> {
  const copy = join(root, 'restored');
  try {
    if (!(await copyListing(kept, copy, listing, nowMs, staged))) return ok('damaged');
    for (const path of outermost(step.cache.outputs)) {
      const obstacle = await obstacleAbove(tree, path);
      if (obstacle !== null) return belowNoDirectory(step, path, obstacle);
      await removeTree(join(tree, path));
      await mkdir(dirname(join(tree, path)), { recursive: true, mode: 0o755 });
      await rename(join(copy, path), join(tree, path));
    }
    return ok('restored');
  } finally {
    await removeTree(copy);
  }
}

/** Adds a cached step's outputs to the list without reading them. The installation verifies each file that it takes. */
async function addTo(list: ListedTree, entry: CacheEntry, step: Step, tree: string): Promise<Outcome<'restored'>> {
  for (const path of step.cache.outputs) {
    const obstacle = await obstacleAbove(tree, path);
    if (obstacle !== null) return belowNoDirectory(step, path, obstacle);
  }
  list.replace(step.cache.outputs, entry.listing.files, entry.tree);
  return ok('restored');
}

const belowNoDirectory = (step: Step, output: string, obstacle: string): Outcome<never> =>
  uncacheable(step, `its output ${output} lies below ${obstacle}, which is no directory`);

const inputChanged = ({ id }: Step): Outcome<never> =>
  refused(refusal('stage-mismatch', `An input of step ${id} changed while it was copied.`));

async function withinLimit<T>(step: Step, work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof TreeTooLarge) return uncacheable(step, `it has more than ${ENTRIES_LIMIT} files`);
    throw error;
  }
}

const uncacheable = ({ id }: Step, why: string): Outcome<never> =>
  refused(refusal('step-not-cacheable', `Step ${id} cannot be cached: ${why}.`));
