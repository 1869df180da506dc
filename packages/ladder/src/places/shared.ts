import { dirname } from 'node:path';
import { type PlacedStore, type PlacesFile, storesOfPlace } from './schema.ts';

/** Two slots whose data locations overlap. A copy from one to the other would replace its own source. */
export interface SharedData {
  readonly slot: string;
  readonly other: string;
}

/** The slot of every store that overlaps an earlier one. What a load creates next to the data counts as part of it. */
export function sharedData(slots: PlacesFile['slots']): readonly SharedData[] {
  const placed = Object.entries(slots).flatMap(([slot, { data }]) =>
    data === undefined ? [] : [...storesOfPlace(data).values()].map((store) => ({ slot, claims: claimsOf(store) })),
  );
  return placed.flatMap(({ slot, claims }, index) => {
    const other = placed.slice(0, index).find((earlier) => overlap(earlier.claims, claims));
    return other === undefined ? [] : [{ slot, other: other.slot }];
  });
}

/**
 * Lists the locations that a store claims: its data, and the temporary names that a load creates beside the data. Each
 * claim is an array of the location and then its parent directories.
 */
function claimsOf(data: PlacedStore): readonly (readonly string[])[] {
  const suffixes = data.kind === 'sqlite' ? ['', '.incoming'] : ['', '.incoming', '.previous'];
  if ('path' in data) return suffixes.map((suffix) => withAncestors(`${data.path}${suffix}`));
  const server = `${data.host.toLowerCase()}:${data.port}`;
  return ['', '_incoming', '_previous'].map((suffix) => [`${server}/${data.database}${suffix}`]);
}

/** A path and every directory above it. */
function withAncestors(path: string): readonly string[] {
  const above = dirname(path);
  return above === path ? [path] : [path, ...withAncestors(above)];
}

/** Whether a claim in one list equals or is inside a claim in the other. */
const overlap = (these: readonly (readonly string[])[], those: readonly (readonly string[])[]): boolean =>
  these.some((claim) => those.some((other) => claim.includes(other[0] ?? '') || other.includes(claim[0] ?? '')));
