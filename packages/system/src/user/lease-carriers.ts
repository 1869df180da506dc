import { join } from 'node:path';
import type { StateContract, StateStore } from '@idunn/config';
import { OWN_FILES } from '@idunn/kernel/state-files';

/**
 * Idunn's own database for the lease row of a program that never checks it. It has no extension, so that a program does
 * not pick it up.
 */
export const LEASE_FILE: StateStore = { id: 'lease', kind: 'sqlite', path: `${OWN_FILES}lease` };

/** The databases that carry the lease row: the state's own, or the lease file alone. */
export const leaseCarriers = (state: StateContract): readonly StateStore[] =>
  state.lease === 'file' ? [LEASE_FILE] : state.stores.filter(({ kind }) => kind === 'sqlite');

/** The databases named in a claim that no longer carry this state's lease row. */
export function formerCarriers(state: StateContract, claimed: readonly string[]): readonly StateStore[] {
  const other = { ...state, lease: state.lease === 'file' ? 'rows' : 'file' } as const;
  return leaseCarriers(other).filter(({ id }) => claimed.includes(id));
}

/** The path of the lease file. */
export const leaseFileOf = ({ root }: StateContract): string => join(root, LEASE_FILE.path);
