// Finds the lists and packs of one store under one stamp that a restore may still need.
import type { Retention } from '@idunn/region';
import type { BucketSeries } from './bucket-series.ts';

export interface KeptBlocks {
  /** The lists to delete, newest first. Each list that an interruption leaves then still has its full list. */
  readonly oldLists: readonly string[];
  /** The packs that the kept full lists need. */
  readonly packs: readonly string[];
  /** The folders of the packs that were made for a kept list. */
  readonly packFolders: readonly string[];
  readonly newest: number;
}

/** A full list and the lists after it go together, once a later full list is older than `keepMs`. */
export async function keptBlocks(
  remote: BucketSeries,
  { nowMs, keepMs }: Retention,
  signal: AbortSignal,
): Promise<KeptBlocks> {
  const lists = await remote.lists();
  const packs = new Set<string>();
  let firstKept = Number.POSITIVE_INFINITY;
  for (let last = lists.at(-1); last !== undefined; last = lists.findLast(({ position }) => position < firstKept)) {
    const { base } = await remote.header(last.position, signal);
    firstKept = base;
    const full = lists.find(({ position }) => position === base);
    // Without their full list, these lists restore nothing. They go with the next older ones.
    if (full === undefined) continue;
    for (const pack of await remote.packsOfFull(base, signal)) packs.add(pack);
    if (nowMs - full.modifiedMs > keepMs) break;
  }
  const { kept = [], old = [] } = Object.groupBy(lists, ({ position }) => (position >= firstKept ? 'kept' : 'old'));
  return {
    oldLists: old.map(({ key }) => key).toReversed(),
    packs: [...packs],
    packFolders: kept.map(({ position }) => remote.packKey(`${remote.stamp}/${position}`)),
    newest: lists.at(-1)?.position ?? 0,
  };
}
