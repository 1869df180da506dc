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
 * The markers that a restore writes and deletes. The destination of an earlier restore gets a marker too, because it
 * may have been lost before its first upload. This machine may have run the service before, so the markers that apply
 * to it are deleted.
 */
export function markerChanges(
  present: readonly RestoreMarker[],
  wanted: RestoreMarker,
  ownSources: readonly string[],
): { readonly write: RestoreMarker[]; readonly remove: RestoreMarker[] } {
  const isWhole = isOfWholeFleet(wanted);
  const serviceMarkers = present.filter(
    (marker) => marker.target === wanted.target && (!isWhole || isOfWholeFleet(marker)),
  );
  const earlier = serviceMarkers.filter(({ from, to }) => from === wanted.from && !ownSources.includes(to));
  const others = earlier.map(({ to }) => ({ ...wanted, from: isWhole ? to : fleetOf(to) }));
  const written = new Set(serviceMarkers.map(markerObject));
  return {
    write: [wanted, ...others].filter((marker) => !written.has(markerObject(marker))),
    remove: serviceMarkers.filter((marker) => appliesTo(marker, ownSources)),
  };
}

/**
 * Chooses the machine from whose backups one service is restored. If the service has moved between fleets, the fleet
 * with the newest backup wins. A service of that name in any other fleet may be a staging, so the operator must choose.
 */
export function chooseServiceSource(
  stored: readonly StoredBackup[],
  markers: readonly RestoreMarker[],
  { service, source }: { readonly service: string; readonly source: string | null },
): ReturnType<typeof chooseSource> {
  if (source !== null) return chooseSource(stored, source);
  const fleets = fleetsWith(stored, markers, service);
  const candidates = stored.filter((backup) => fleets.includes(fleetOf(backup.source)));
  return chooseSource(candidates, null);
}

/**
 * The fleets that have backups of a service. `stored` is newest first. An app without a state has only the backups of
 * its servers, or none.
 */
function fleetsWith(stored: readonly StoredBackup[], markers: readonly RestoreMarker[], service: string): string[] {
  const serviceBackups = stored.filter(({ subject }) => subject === service);
  const serverBackups = stored.filter(({ subject }) => subject.startsWith(`${service}-`));
  const backups = [serviceBackups, serverBackups].find((some) => some.length > 0) ?? stored;
  const fleets = [...new Set(backups.map((backup) => fleetOf(backup.source)))];
  const moves = markers.filter(({ target }) => target === service).map(({ from, to }) => [from, to].map(fleetOf));
  const hasSuccessor = (fleet: string, at: number): boolean =>
    fleets.slice(0, at).some((newer) => moves.some((ends) => ends.includes(fleet) && ends.includes(newer)));
  return fleets.filter((fleet, at) => !hasSuccessor(fleet, at));
}
