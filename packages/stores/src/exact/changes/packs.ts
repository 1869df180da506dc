// Keeps the number and the size of the stored packs in proportion to the tree.
import type { RawPath } from '../names.ts';
import { type BlockCatalog, parentOf } from './catalog.ts';
import { type BlockRun, PACK_BLOCKS } from './format.ts';
import { UNKNOWN } from './segment.ts';

/** With fewer wasteful packs than this, a restore is quick enough as it is. */
const WASTEFUL_PACKS = 64;

export interface StoredPack {
  readonly name: string;
  readonly blocks: number;
  /** How many of its blocks the tree still has. */
  readonly used: number;
}

type SegmentRow = Readonly<{ path: RawPath; number: number; runs: string }>;

const segmentsIn = (catalog: BlockCatalog): Iterable<SegmentRow> =>
  catalog.each('SELECT path, number, runs FROM segments');

/** The series and the list that a pack was made for. */
export function originOf(pack: string): { readonly series: number; readonly position: number } {
  const [series = 0, position = 0] = pack.split('/').map(Number);
  return { series, position };
}

/** Drops the packs that no file uses from the catalog, and returns the others. */
export function dropUnusedPacks(catalog: BlockCatalog): readonly StoredPack[] {
  const uses = new Map<string | null, number>();
  for (const { runs } of segmentsIn(catalog))
    for (const [, count, pack] of JSON.parse(runs) as BlockRun[]) uses.set(pack, (uses.get(pack) ?? 0) + count);
  return catalog.all<Omit<StoredPack, 'used'>>('SELECT name, blocks FROM packs').flatMap(({ name, blocks }) => {
    const used = uses.get(name);
    if (used === undefined) catalog.run('DELETE FROM packs WHERE name = ?', name);
    return used === undefined ? [] : { name, blocks, used };
  });
}

/**
 * Chooses the packs whose blocks are sent again: those that are mostly unused or small, the cheapest first. That costs
 * at most `budgetBlocks`.
 */
export function wastefulPacks(packs: readonly StoredPack[], budgetBlocks: number): ReadonlySet<string> {
  const wasteful = packs.filter(({ blocks, used }) => used < blocks / 2 || used < PACK_BLOCKS / 8);
  const chosen = new Set<string>();
  if (wasteful.length < WASTEFUL_PACKS) return chosen;
  let left = budgetBlocks;
  for (const { name, used } of wasteful.toSorted((one, other) => one.used - other.used)) {
    left -= used;
    if (left >= 0) chosen.add(name);
  }
  return chosen;
}

/** Makes the next scan send the blocks of these packs again. Returns whether the tree has any. */
export function resendPacks(catalog: BlockCatalog, isChosen: (pack: string) => boolean): boolean {
  const affected: Omit<SegmentRow, 'runs'>[] = [];
  for (const { path, number, runs } of segmentsIn(catalog))
    if ((JSON.parse(runs) as BlockRun[]).some(([, , pack]) => pack !== null && isChosen(pack)))
      affected.push({ path, number });
  for (const { path, number } of affected) {
    const { segment } = catalog.segment(path, number);
    for (const [first, count, pack] of segment.runs())
      if (pack !== null && isChosen(pack))
        for (let block = first; block < first + count; block++) segment.setDigest(block, UNKNOWN);
    catalog.putSegment(path, number, segment);
    catalog.run("UPDATE entries SET stamp = '' WHERE path = ?", path);
    catalog.run('UPDATE entries SET listing = NULL WHERE path = ?', parentOf(path));
  }
  return affected.length > 0;
}
