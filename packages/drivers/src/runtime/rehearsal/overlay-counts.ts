// Counts the stores that lie under an overlay. Their lower layer is the live store, so that gives the count before.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { DataCounts } from '@idunn/authority';
import { type OverlaidCopy, throughOverlays } from '@idunn/stores';
import {
  compareLooks,
  hasFewerFiles,
  joinCounts,
  lookAtRoot,
  NO_COUNTS,
  type RootLook,
  withLowerBefore,
} from '@idunn/stores/counts';

/** Call this before anything has run on the copy. A store whose names have not changed costs no count. */
export async function beginOverlays(
  root: string,
  copy: OverlaidCopy,
  signal: AbortSignal,
): Promise<() => Promise<DataCounts>> {
  const stores = copy.overlays.map(({ store }) => store);
  const upperLayers = () => Promise.all(stores.map((store) => entriesOf(join(copy.path, store))));
  const before = await upperLayers();

  async function filesIn(base: string, store: string, earlier?: RootLook): Promise<RootLook> {
    const look = await lookAtRoot({ name: store, base, path: store, countsAll: true }, signal, earlier);
    const readings = look.readings.flatMap((one) => (one.kind === 'files' ? { ...one, root, path: store } : []));
    return { ...look, readings, layouts: new Map() };
  }
  async function compare(store: string): Promise<DataCounts> {
    // The live store comes first, so that an upload in between is no loss.
    const live = await filesIn(copy.live, store);
    const left = await throughOverlays(copy, (path) => filesIn(path, store, live));
    if (!left.ok) return { ...NO_COUNTS, uncounted: [{ root, path: store }] };
    const counts = compareLooks(live, left.value);
    // A file that the live app has deleted in between is gone from the overlay too.
    return hasFewerFiles(counts) ? withLowerBefore(counts, (await filesIn(copy.live, store, live)).readings) : counts;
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
