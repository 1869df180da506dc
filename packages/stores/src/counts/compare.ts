// Joins the scans before and after a start into what the daemon judges. Pure.
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { CountedFolder, CountedPlace, CountedSize, DataCounts, DataLocation } from '@idunn/authority';
import { withEstimate } from './estimates.ts';
import type { RootLook } from './root.ts';
import type { PlaceReading } from './tally.ts';

/** These keep the answer of an agent small. */
const LIMITS = { sizes: 10_000, folders: 200, uncounted: 20 } as const;
/** A folder with fewer names resembles too many others. */
const LEAST_NAMES = 2;

export const NO_COUNTS: DataCounts = { places: [], folders: [], uncounted: [] };

const keyOf = ({ kind, root, path }: Pick<PlaceReading, 'kind' | 'root' | 'path'>): string =>
  JSON.stringify([kind, root, path]);

export function compareReadings(before: readonly PlaceReading[], after: readonly PlaceReading[]): DataCounts {
  const [earlier, later] = [before, after].map((all) => new Map(all.map((one) => [keyOf(one), one])));
  const places: CountedPlace[] = [];
  const uncounted: DataLocation[] = [];
  for (const [key, { kind, root, path }] of new Map([...(earlier ?? []), ...(later ?? [])])) {
    const [old, now] = [earlier?.get(key), later?.get(key)];
    const skipped = new Set([...(old?.skipped ?? []), ...(now?.skipped ?? [])]);
    const isUnread = old?.sizes === null || now?.sizes === null;
    if (isUnread || skipped.size > 0) uncounted.push({ root, path });
    if (isUnread) continue;
    const sizesOf = (reading?: PlaceReading): readonly CountedSize[] | null =>
      reading?.sizes?.filter(({ name }) => !skipped.has(name)) ?? null;
    const sizes = { before: sizesOf(old), after: sizesOf(now) };
    if (!sizes.before?.length && !sizes.after?.length) continue;
    const isSame = old?.stamp === now?.stamp && isDeepStrictEqual(seen(sizes.before), seen(sizes.after));
    places.push({ kind, root, path, ...sizes, use: isSame ? 'untouched' : 'used' });
  }
  return { places, folders: [], uncounted };
}

/** A server's estimates change by themselves, and so does the order of its tables. */
const seen = (sizes: readonly CountedSize[] | null): unknown =>
  sizes && new Map(sizes.map(({ name, count }) => [name, count]));

/** Without an earlier scan, everything in the root is new. */
export function compareLooks(before: RootLook | null, after: RootLook): DataCounts {
  const root = after.root.name;
  const folders = [...after.layouts].flatMap(([path, { names, files, stamp }]): CountedFolder[] => {
    const old = before?.layouts.get(path);
    const isNew = !old?.names.length;
    if (names.length < LEAST_NAMES || !(isNew || old?.stamp === stamp)) return [];
    return [{ root, path, isNew, files, names: names.map(digestOf) }];
  });
  const estimated = (size: CountedSize): CountedSize =>
    after.drained?.has(size.name) ? withEstimate(size, before?.samples?.get(size.name)) : size;
  const earlier = (before?.readings ?? []).map((one) =>
    one.kind === 'files' && one.sizes ? { ...one, sizes: one.sizes.map(estimated) } : one,
  );
  return { ...compareReadings(earlier, after.readings), folders };
}

const digestOf = (name: string): string => createHash('sha256').update(name).digest('base64').slice(0, 8);

function isSmaller({ kind, before, after }: CountedPlace): boolean {
  const left = new Map(after?.map(({ name, count }) => [name, count]));
  return kind === 'files' && (before ?? []).some(({ name, count }) => count > (left.get(name) ?? 0));
}

export const hasFewerFiles = ({ places }: DataCounts): boolean => places.some(isSmaller);

/** Lowers each count before the start to what a second reading of the same data has found. */
export function withLowerBefore(counts: DataCounts, again: readonly PlaceReading[]): DataCounts {
  const places = counts.places.map((place) => {
    const sizes = again.find((one) => keyOf(one) === keyOf(place))?.sizes;
    if (!sizes || place.before === null) return place;
    const before = place.before.map((size) => {
      const { count = 0, estimate } = sizes.find(({ name }) => name === size.name) ?? {};
      return estimate === undefined && count < size.count ? { name: size.name, count } : size;
    });
    return { ...place, before };
  });
  return { ...counts, places };
}

/** Joins the counts of several roots and servers, and cuts them to their limits. */
export function joinCounts(parts: readonly DataCounts[]): DataCounts {
  const places: CountedPlace[] = [];
  const uncounted = parts.flatMap((part) => part.uncounted);
  let sizes = 0;
  for (const place of parts.flatMap((part) => part.places)) {
    sizes += (place.before?.length ?? 0) + (place.after?.length ?? 0);
    if (sizes <= LIMITS.sizes) places.push(place);
    else uncounted.push({ root: place.root, path: place.path });
  }
  const shallowFirst = parts
    .flatMap((part) => part.folders)
    .toSorted((one, other) => one.path.length - other.path.length);
  const [begun = [], untouched = []] = [true, false].map((isNew) =>
    shallowFirst.filter((folder) => folder.isNew === isNew).slice(0, LIMITS.folders),
  );
  const folders = begun.length === 0 ? [] : [...begun, ...untouched];
  return { places, folders, uncounted: uncounted.slice(0, LIMITS.uncounted) };
}
