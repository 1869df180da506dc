// A restore leaves a marker in the old fleet's folder of the bucket for each service. The object's name is the whole
// record: FLEET/restored/SERVICE/from/MACHINE/to/FLEET/MACHINE.
import type { StoredBackup } from '@idunn/client';
import { type Refusal, refusal } from '@idunn/kernel';
import { chooseSource, fleetOf } from './layout.ts';

export interface RestoreMarker {
  readonly target: string;
  /** `FLEET` if the service has left that fleet. `FLEET/MACHINE` if the whole fleet has left that machine. */
  readonly from: string;
  /** The new machine's folder, `FLEET/MACHINE`. */
  readonly to: string;
}

/** `atMs` is by the store's clock. */
export type StoredMarker = RestoreMarker & { readonly atMs: number };

/**
 * Stands for all machines of a fleet in a marker's name. It cannot clash, because a machine's folder has a random part.
 */
const ALL = 'all';
const OBJECT = /^([\w-]+)\/restored\/([\w-]+)\/from\/([\w-]+)\/to\/([\w-]+\/[\w-]+)$/;

export const markersIn = (fleet: string): string => `${fleet}/restored/`;

export const markerObject = ({ target, from, to }: RestoreMarker): string =>
  `${markersIn(fleetOf(from))}${target}/from/${from.split('/')[1] ?? ALL}/to/${to}`;

/** Parses an object's name. Returns `null` if the object is not a marker. */
export function markerAt(object: string, atMs = 0): StoredMarker | null {
  const [, fleet, target, machine, to] = OBJECT.exec(object) ?? [];
  if (fleet === undefined || target === undefined || to === undefined) return null;
  return { target, from: machine === ALL ? fleet : `${fleet}/${machine}`, to, atMs };
}

export const isOfWholeFleet = ({ from }: RestoreMarker): boolean => from !== fleetOf(from);

/**
 * Whether a marker says that a service has left this machine. `sources` are all the bucket folders that it has used.
 */
export const appliesTo = ({ from, to }: RestoreMarker, sources: readonly string[]): boolean =>
  !sources.includes(to) && sources.some((source) => from === source || from === fleetOf(source));

/** The host name in a machine's folder. */
export const hostIn = (source: string): string => source.replace(/^.*\//, '').replace(/-[\da-f]{8}$/, '');

export function restoredElsewhere({ target, from, to, atMs }: StoredMarker): Refusal {
  const reason =
    `${target} was restored on ${hostIn(to)} at ${new Date(atMs).toISOString()}, so this machine neither runs it ` +
    'nor uploads its backups. Its old data is still here.';
  const remedy =
    `Use it on ${hostIn(to)}. To go back to the data here, take it down there, delete ` +
    `${markersIn(fleetOf(from))}${target}/ in the bucket, and run idunn offsite list and idunn up ${target}.`;
  return refusal('service-elsewhere', reason, { remedy });
}

/**
 * The markers that a restore writes and deletes. The machine of an earlier restore gets one too, because it may have
 * been lost before its first upload. The destination loses its own, because it may have run the service before.
 */
export function markerChanges(
  present: readonly RestoreMarker[],
  wanted: RestoreMarker,
  ownSources: readonly string[],
): { readonly write: RestoreMarker[]; readonly remove: RestoreMarker[] } {
  const isWhole = isOfWholeFleet(wanted);
  const same = present.filter((one) => one.target === wanted.target && (!isWhole || isOfWholeFleet(one)));
  const earlier = same.filter(({ from, to }) => from === wanted.from && !ownSources.includes(to));
  const others = earlier.map(({ to }) => ({ ...wanted, from: isWhole ? to : fleetOf(to) }));
  const written = new Set(same.map(markerObject));
  return {
    write: [wanted, ...others].filter((one) => !written.has(markerObject(one))),
    remove: same.filter((one) => appliesTo(one, ownSources)),
  };
}

/**
 * The machine from whose backups one service is restored. Of the fleets that it has moved between, that with its newest
 * backup counts. Any other fleet with a service of that name may be its staging, so the operator must choose.
 */
export function chooseServiceSource(
  stored: readonly StoredBackup[],
  markers: readonly RestoreMarker[],
  { service, source }: { readonly service: string; readonly source: string | null },
): ReturnType<typeof chooseSource> {
  if (source !== null) return chooseSource(stored, source);
  const fleets = fleetsWith(stored, markers, service);
  const theirs = stored.filter((one) => fleets.includes(fleetOf(one.source)));
  return chooseSource(theirs, null);
}

/**
 * The fleets that have backups of a service. `stored` is newest first. An app without a state has only the backups of
 * its servers, or none.
 */
function fleetsWith(stored: readonly StoredBackup[], markers: readonly RestoreMarker[], service: string): string[] {
  const own = stored.filter(({ subject }) => subject === service);
  const ofServers = stored.filter(({ subject }) => subject.startsWith(`${service}-`));
  const backups = [own, ofServers].find((some) => some.length > 0) ?? stored;
  const fleets = [...new Set(backups.map((one) => fleetOf(one.source)))];
  const moves = markers.filter(({ target }) => target === service).map(({ from, to }) => [from, to].map(fleetOf));
  const hasSuccessor = (fleet: string, at: number): boolean =>
    fleets.slice(0, at).some((newer) => moves.some((ends) => ends.includes(fleet) && ends.includes(newer)));
  return fleets.filter((fleet, at) => !hasSuccessor(fleet, at));
}
