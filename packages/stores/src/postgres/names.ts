import { createHash } from 'node:crypto';
import type { StateContract } from '@idunn/config';

type Named = Pick<StateContract, 'stateId'>;

/** The name of a state's database, and of the role that owns it. In SQL it needs `identifier`. */
export const databaseOf = ({ stateId }: Named): string => stateId;

/**
 * The role of an activation or a migration's grant. PostgreSQL cuts a name at 63 bytes, so it has a digest of the id.
 */
export const roleOf = (state: Named, id: string): string =>
  `${databaseOf(state)}_${createHash('sha256').update(id).digest('hex').slice(0, 16)}`;

/** The role of the companions and jobs of the activation that holds the lease under `epoch`. */
export const holderRoleOf = (state: Named, activation: string, epoch: number): string =>
  `${roleOf(state, activation)}_${epoch}`;
