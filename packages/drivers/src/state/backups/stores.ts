import { OWN_FILES } from '@idunn/kernel/state-files';
import type { Plan, StateContract, StateStore } from '@idunn/release';

export function stateOf({ state, target }: Plan): StateContract {
  if (state === null) throw new TypeError(`${target} keeps no state`);
  return state;
}

/** The dump of a PostgreSQL database in a backup. No store may have such a name. */
export const DUMP: string = `${OWN_FILES}postgres.dump`;

/** The stores of a backup. The dump is listed as one, so that an Idunn that cannot load it refuses the backup. */
export const backedUpStores = ({ stores, postgres }: StateContract): StateStore[] => [
  ...(postgres === undefined ? [] : [{ id: postgres.id, kind: 'postgres', path: DUMP } as const]),
  ...stores,
];
