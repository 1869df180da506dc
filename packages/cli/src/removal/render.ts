import type { FleetEnding, Removal } from '@idunn/client';
import { SERVERS } from '@idunn/kernel';
import { printable } from '../render/print.ts';
import { table } from '../render/table.ts';

/** Something that remains on the machine after a target or a fleet is removed. */
export interface Leftover {
  readonly what: Removal['leaves'][number]['what'] | 'fleet-files' | 'other';
  readonly path: string;
}

const DESCRIPTIONS: Readonly<Record<Leftover['what'], string>> = {
  state: 'the state',
  'state-root': 'the data directory, without its stores',
  backups: 'backups',
  binding: 'the binding; idunn up deploys it anew',
  'steward-freeze': 'the steward’s freeze record',
  history: 'its entries in the history, the receipts of its commands, and the states of its builds',
  'fleet-logs': 'lines about it in the logs of the daemon and its helpers',
  'fleet-files': 'fleet.toml and the bindings',
  other: 'not made by this fleet, or not deletable',
};

export const renderLeftovers = (
  head: string,
  leaves: readonly Leftover[],
  onServer: readonly string[][] = [],
): string[] => [head, ...table([...onServer, ...leaves.map(({ what, path }) => [indented(path), DESCRIPTIONS[what]])])];

/** Lists what stays on a database server. That includes Idunn's own role, which cannot drop itself. */
export function keptOnServer({ database, deleteState, server = 'postgres' }: Removal): string[][] {
  if (database === undefined) return [];
  const idunnRows = {
    postgres: [
      indented(`idunn_${database}`),
      'Idunn’s own PostgreSQL role and database, if idunn postgres setup created them',
    ],
    mysql: [
      indented('idunn_states'),
      'Idunn’s own MySQL database, and the user that idunn mysql setup may have created',
    ],
  };
  return [...(deleteState ? [] : [[indented(database), `the ${SERVERS[server].title} database`]]), idunnRows[server]];
}

export const keptSecretLines = ({ keptSecrets }: Removal): string[] =>
  keptSecrets === undefined
    ? []
    : [
        'These stored secrets stay with its data, for the next idunn up. Any others are deleted:',
        ...keptSecrets.map(indented),
      ];

/** What stays of a removed fleet. The files of its kept secrets get lines of their own. */
export function renderFleetLeftovers(
  head: string,
  { keptSecrets }: FleetEnding,
  leaves: readonly Leftover[],
  onServer: readonly string[][],
): string[] {
  if (keptSecrets === undefined) return renderLeftovers(head, leaves, onServer);
  const { file, keyFile, names } = keptSecrets;
  const others = leaves.filter(({ path }) => path !== file && path !== keyFile);
  return [
    ...renderLeftovers(head, others, onServer),
    'These stored secrets stay, because the data may not open without them:',
    ...table(Object.entries(names).map(([target, own]) => [indented(target), own.join(', ')])),
    'The next daemon loads them from these files. If you delete the data, delete them too:',
    ...[file, keyFile].map(indented),
  ];
}

/** The text that the user confirms. */
export function renderRemoval(removal: Removal): string[] {
  const { target, deleteState, stores, database, keptSecrets, server = 'postgres' } = removal;
  const allStores = database === undefined ? stores : [`the ${SERVERS[server].title} database ${database}`, ...stores];
  const secrets = keptSecrets ? '' : ', stored secrets';
  const state = deleteState && allStores.length > 0 ? ['It also DELETES its state:', ...allStores.map(indented)] : [];
  return [
    `This stops ${target}, and deletes its route, releases, caches, logs, keys${secrets} and records.`,
    ...keptSecretLines(removal),
    ...state,
    ...(state.length > 0 ? ['If you take a backup now, the secrets that it needs stay.'] : []),
    ...renderLeftovers('It leaves:', removal.leaves, keptOnServer(removal)),
  ];
}

const indented = (path: string): string => `  ${printable(path)}`;
