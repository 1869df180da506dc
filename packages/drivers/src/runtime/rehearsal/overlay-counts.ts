// Counts the stores that lie under an overlay. Their lower layer is the live store, so that gives the count before.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { DataCounts } from '@idunn/authority';
import { type OverlaidCopy, throughOverlays } from '@idunn/stores';
import { compareReadings, joinCounts, lookAtRoot, NO_COUNTS, type PlaceReading } from '@idunn/stores/counts';

/** Call this before anything has run on the copy. A store whose names have not changed costs no count. */
export async function beginOverlays(
  root: string,
  copy: OverlaidCopy,
  signal: AbortSignal,
): Promise<() => Promise<DataCounts>> {
  const stores = copy.overlays.map(({ store }) => store);
  const upperLayers = () => Promise.all(stores.map((store) => entriesOf(join(copy.path, store))));
  const before = await upperLayers();

  async function filesIn(base: string, store: string): Promise<readonly PlaceReading[]> {
    const { readings } = await lookAtRoot({ name: store, base, path: store, countsAll: true }, signal);
    return readings.flatMap((one) => (one.kind === 'files' ? { ...one, root, path: store } : []));
  }
  async function compare(store: string): Promise<DataCounts> {
    // The live store comes first, so that an upload in between is no loss.
    const live = await filesIn(copy.live, store);
    const left = await throughOverlays(copy, (path) => filesIn(path, store));
    return left.ok ? compareReadings(live, left.value) : { ...NO_COUNTS, uncounted: [{ root, path: store }] };
  }

  return async () => {
    const after = await upperLayers();
    const counts: DataCounts[] = [];
    for (const [at, store] of stores.entries())
      if (after[at] === null || !isDeepStrictEqual(before[at], after[at])) counts.push(await compare(store));
    return joinCounts(counts);
  };
}

/** Whatever a program deletes in an overlay leaves an entry in its upper layer. `null` if that cannot be read. */
const entriesOf = (upper: string): Promise<ReadonlySet<string> | null> =>
  readdir(upper, { recursive: true, withFileTypes: true }).then(
    (entries) => new Set(entries.map((one) => `${one.isCharacterDevice()} ${join(one.parentPath, one.name)}`)),
    () => null,
  );
