// The contents of a fleet backup. It includes all that no rule here excludes, so new files are not forgotten.
import { WHOLE_FLEET } from '@idunn/authority';
import { type Fleet, fleetOn, type StateContract } from '@idunn/config';
import { RECORDS } from '../../core/context.ts';
import { MACHINE } from '../../hosts/machine.ts';

/** A fleet backup is an ordinary backup whose stores are the fleet's directory and its state directory. */
export const FLEET_STATE: StateContract = {
  stateId: WHOLE_FLEET,
  schema: 'idunn.fleet-backup/v1',
  accepts: ['idunn.fleet-backup/v1'],
  root: '/',
  stores: [
    { id: 'configuration', kind: 'files', path: 'configuration' },
    { id: 'idunn', kind: 'files', path: 'idunn' },
    { id: 'records', kind: 'sqlite', path: `idunn/${RECORDS}` },
  ],
  lease: 'file',
  fence: 'tree-empty',
};

/** The files that describe the processes and units of one machine. */
export const OF_PROCESSES = /^(?:adoptions|observer|region-copies|(?:router|attendant)\.json(?:\..+)?)$/;
/**
 * Work under way, other backups, measurements, reserved room, the side files and copies of the store, and what the
 * Compose driver keeps for this machine, which includes copies of data.
 */
const NOT_WORTH_KEEPING =
  /^(?:\..*|rehearsals|copies|backups|projects|usage|reserve|.*\.tar\.gz|records\.sqlite[-.].+)$/;

/** Whether an entry of the state directory is backed up. */
export const isOwnState = (name: string): boolean => !OF_PROCESSES.test(name) && !NOT_WORTH_KEEPING.test(name);

/** Whether an entry of the fleet's directory is backed up. */
export const isConfiguration = (name: string): boolean => !/^\.|\.tar\.gz$/.test(name);

/** Directories that a fleet backup skips even if nested: Idunn's other ones, states, backups and repositories. */
export const foreignPlaces = (fleet: Fleet): readonly string[] => [
  fleet.root,
  ...Object.values(fleet.directories),
  ...[...fleetOn(fleet, MACHINE).bindings.values()].flatMap(({ binding }) =>
    pathsIn(binding).flatMap(({ field, path }) => (/(?:root|origin)$/.test(field) ? path : [])),
  ),
];

const PATH_FIELD = /(?:^|[._])(?:origin|root|file|certificate|key|source)$|interpreter.*\.path$/;

/** The paths of this machine that a binding names, each with its field. */
export function pathsIn(value: unknown, field = ''): readonly { readonly field: string; readonly path: string }[] {
  if (typeof value === 'string') return value.startsWith('/') && PATH_FIELD.test(field) ? [{ field, path: value }] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, below]) => pathsIn(below, field === '' ? name : `${field}.${name}`));
}
