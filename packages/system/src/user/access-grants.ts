import type { LeasePort } from '@idunn/authority';
import { type StateContract, traitsOf, withoutServer } from '@idunn/config';
import { type Evidence, type Outcome, ok, Turns } from '@idunn/kernel';
import type { RunsAs } from './setpriv.ts';
import { closeState, letRead, openState } from './state-access.ts';

/** An activation's state and the user that gets access to it. */
export interface StateUser {
  readonly activation: string;
  readonly state: StateContract;
  readonly runs: RunsAs;
}

/** The lease holder; `unknown` if the row cannot be read. */
export type NamedWriter = Evidence<string | null>;

/**
 * Grants and revokes access to a state's files, one change at a time for each state. The lease row is the only record.
 * A crash after the row has changed, but before the files have, leaves the files owned by root until a retry.
 */
export class StateAccess {
  readonly #lease: Pick<LeasePort, 'read'>;
  readonly #turns = new Turns();

  constructor(lease: Pick<LeasePort, 'read'>) {
    this.#lease = lease;
  }

  /** Gives access to the user. Call it once the lease row names its activation. */
  open({ state, runs }: StateUser): Promise<Outcome<'open'>> {
    return this.#inTurn(state, () => openState(state, runs));
  }

  /** Before a program starts, ensures that only the lease holder can write (I1), unless writers share the files. */
  async settle(
    { state, runs }: StateUser,
    lives: (activation: string) => Promise<boolean>,
    users?: readonly number[],
  ): Promise<Outcome<'settled'>> {
    return this.#inTurn(state, async () => {
      if (traitsOf(state).sharesFiles) return openState(state, runs).then((open) => (open.ok ? ok('settled') : open));
      const holder = await this.#holder(state);
      const isHeld = holder.kind === 'seen' && holder.value !== null && (await lives(holder.value));
      const result = isHeld ? await letRead(state, runs) : await closeState(state, runs, users);
      return result.ok ? ok('settled') : result;
    });
  }

  /** Closes the state after an activation is gone, unless another one holds the lease by now, or shares the files. */
  end({ activation, state, runs }: StateUser, isShared?: () => Promise<boolean>): Promise<Outcome<'closed' | 'kept'>> {
    return this.#inTurn(state, async () => {
      const holder = await this.#holder(state);
      const isHeldByOther = holder.kind === 'seen' && holder.value !== null && holder.value !== activation;
      return isHeldByOther || (await isShared?.()) ? ok('kept') : closeState(state, runs);
    });
  }

  /**
   * Reads the lease holder from the state's directory, and not from the database server. Otherwise an unreachable
   * server would cost the holder its access to the files.
   */
  async #holder(state: StateContract): Promise<NamedWriter> {
    const rows = await this.#lease.read(withoutServer(state));
    if (rows.kind !== 'seen') return rows;
    const names = new Set(Object.values(rows.value).map(({ activation }) => activation));
    const [first = null] = names;
    // Rows that disagree, as in an interrupted handover, count as having no holder.
    return { kind: 'seen', value: names.size === 1 ? first : null };
  }

  #inTurn<T>({ stateId }: StateContract, act: () => Promise<T>): Promise<T> {
    return this.#turns.take(stateId, act);
  }
}
