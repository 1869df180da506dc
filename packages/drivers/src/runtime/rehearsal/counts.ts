// Counts the data of a service with a recipe around its start on a copy.
import type { CountedPlace, DataCounts, InspectionOrders, ReplayedStart } from '@idunn/authority';
import { isWithin } from '@idunn/kernel';
import type { OverlaidCopy, TrialDatabase } from '@idunn/stores';
import {
  compareLooks,
  compareReadings,
  joinCounts,
  lookAtRoot,
  NO_COUNTS,
  type RootLook,
  readingsOf,
} from '@idunn/stores/counts';
import { beginOverlays } from './overlay-counts.ts';

const ROOT_NAMES = { files: 'the data directory', server: 'the database' } as const;

export interface CountedCopy {
  /** With `warnings`, it lacks rows or files. */
  readonly copy: OverlaidCopy & { readonly warnings?: readonly string[] };
  readonly database?: Pick<TrialDatabase, 'countRows' | 'leftOut'> | null;
  /** Whether a migration runs before the start. */
  readonly isMigrated: boolean;
}

/** Counts once more, and adds the result to what a start has shown. */
export type AddCounts = <Start extends ReplayedStart>(started: Start) => Promise<Start>;

/** Call this before a migration or the program has touched the copy. It counts only if the orders say so. */
export async function beginCounts(
  orders: Pick<InspectionOrders, 'countsData'> | undefined,
  counted: CountedCopy,
  signal: AbortSignal,
): Promise<AddCounts> {
  if (orders?.countsData !== true) return async (started) => started;
  const counters = await Promise.all([
    beginFiles(counted, signal),
    beginOverlays(ROOT_NAMES.files, counted.copy, signal),
    beginServer(counted, signal),
  ]);
  return async (started) => {
    const data = joinCounts(await Promise.all(counters.flatMap((countAfter) => countAfter?.() ?? [])));
    return { ...started, inspection: { pages: [], ...started.inspection, data } };
  };
}

type CountAfter = () => Promise<DataCounts>;

async function beginFiles({ copy, isMigrated }: CountedCopy, signal: AbortSignal): Promise<CountAfter> {
  // Of a store under an overlay, the copy holds only the databases and what has changed.
  const overlaid = copy.overlays.map(({ store }) => store);
  const isGiven = (path: string): boolean => overlaid.some((store) => isWithin(path, store));
  const root = { name: ROOT_NAMES.files, base: copy.path, path: '.', isGiven, countsAll: true } as const;
  const before = await lookAtRoot(root, signal);

  // Idunn itself writes to a database around a migration, so only its rows tell whether the version has used it.
  const plain = (look: RootLook): RootLook =>
    isMigrated ? { ...look, readings: look.readings.map((one) => ({ ...one, stamp: '' })) } : look;
  return async () => {
    const { places, folders, uncounted } = compareLooks(plain(before), plain(await lookAtRoot(root, signal, before)));
    // A migration may rightly delete the rows whose parents a partial copy lacks.
    const isPartial = ({ kind }: CountedPlace): boolean => kind === 'sqlite' && Boolean(copy.warnings?.length);
    const unsure = [...places.filter(isPartial), ...before.engines].map(({ path }) => path);
    return {
      places: places.filter((place) => !isPartial(place)),
      folders,
      uncounted: [...uncounted, ...unsure.map((path) => ({ root: root.name, path }))],
    };
  };
}

async function beginServer({ database }: CountedCopy, signal: AbortSignal): Promise<CountAfter | null> {
  if (!database) return null;
  const root = ROOT_NAMES.server;
  const count = () =>
    database
      .countRows(signal)
      .then((tables) => readingsOf(root, tables))
      .catch(() => null);
  const before = await count();
  return async () => {
    const after = before && (await count());
    // As with SQLite, what shrinks in a partial copy proves nothing.
    if (before === null || after === null || database.leftOut.length > 0)
      return { ...NO_COUNTS, uncounted: [{ root, path: '' }] };
    return compareReadings(before, after);
  };
}
