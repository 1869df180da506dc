import type { LeasePort, LeaseRow, SwapAnswer, SwapRequest } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import type { DatabaseRole } from '../world/database.ts';
import { DATABASE } from '../world/postgres-plan.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { denied } from './false-replies.ts';
import { targetOf } from './lease.ts';

export const AWAY = 'The server does not answer.';
export const serverAway = (): Outcome<never> => refused(refusal('postgres-unavailable', AWAY));

/** Adds the states in PostgreSQL to a lease port. A crash may come between any two steps of a fence. */
export function withServer(
  world: World,
  instance: EngineInstance,
  flaw: Scenario['flaw'],
  lease: LeasePort,
): LeasePort {
  const databaseOf = (state: StateContract) => world.databaseOf(targetOf(state));
  const rowOf = (state: StateContract): LeaseRow | undefined => world.stateOf(targetOf(state)).file.get(DATABASE);
  const mayOpen = (state: StateContract, role: DatabaseRole): boolean => !databaseOf(state).isLocked(role);
  const open = (state: StateContract, role: DatabaseRole): boolean => {
    if (mayOpen(state, role)) databaseOf(state).open(role);
    return mayOpen(state, role);
  };

  async function swap(state: StateContract, { from, to, overlap }: SwapRequest): Promise<SwapAnswer> {
    const [target, database] = [targetOf(state), databaseOf(state)];
    const halfway = { epoch: to.epoch, activation: null };
    const isRowAt = (at: SwapRequest['from']): boolean =>
      rowOf(state)?.epoch === at.epoch && rowOf(state)?.activation === at.activation;
    // With overlap, only the `holder` roles are fenced. Without it, so is every role that is not the successor's.
    const mustBeFenced = ({ kind, of }: DatabaseRole): boolean =>
      kind === 'holder' || (!overlap && of !== to.activation);
    const commit = (activation: string | null): void => {
      world.stateOf(target).file.set(DATABASE, { stateId: state.stateId, nonce: null, ...to, activation });
      world.ledger.note({ kind: 'row', store: `${target}/${DATABASE}`, epoch: to.epoch, activation });
      world.ledger.note({ kind: 'lease-commit', target });
    };

    // Each step checks the row first, so a repeated swap continues where the last one stopped.
    const steps = {
      'lock-roles'() {
        if (!isRowAt(from) || isRowAt(to)) return;
        if (flaw !== 'locks-nobody' && flaw !== 'locks-later') database.lock(database.writers.filter(mustBeFenced));
        commit(null);
      },
      'end-sessions'() {
        if (!isRowAt(halfway)) return;
        if (flaw === 'locks-later') database.lock(database.writers.filter(mustBeFenced));
        if (flaw !== 'keeps-sessions') database.endSessions(database.writers.filter(mustBeFenced));
      },
      'open-roles'() {
        if (!isRowAt(halfway) || to.activation === null) return;
        open(state, { kind: 'service', of: to.activation });
        open(state, { kind: 'holder', of: to.activation, epoch: to.epoch });
        commit(to.activation);
      },
    };

    for (const [name, step] of Object.entries(steps)) {
      const answer = await instance.effect(name, (): SwapAnswer | null => {
        if (database.isAway) return { kind: 'unknown', because: AWAY };
        const rows = Object.fromEntries(world.stateOf(target).file);
        if (![from, halfway, to].some(isRowAt)) return { kind: 'differs', rows };
        if (to.activation !== null && !isRowAt(to) && !mayOpen(state, { kind: 'service', of: to.activation })) {
          return { kind: 'unknown', because: `${to.activation} is locked out` };
        }
        step();
        return null;
      });
      if (answer !== null) return answer;
    }
    return { kind: 'swapped' };
  }

  return {
    ...lease,
    prepare(state) {
      if (state.postgres !== undefined && databaseOf(state).isAway) return instance.read(serverAway);
      if (flaw === 'owner-logs-in') open(state, { kind: 'owner', of: targetOf(state) });
      return lease.prepare(state);
    },
    read(state) {
      if (state.postgres === undefined) return lease.read(state);
      // A row without a holder is reported only once the sessions of the locked roles have ended.
      return lease.read(state).then((rows) => {
        const database = databaseOf(state);
        if (rowOf(state)?.activation === null && flaw !== 'keeps-sessions')
          database.endSessions(database.writers.filter((role) => database.isLocked(role)));
        return rows;
      });
    },
    swap: (state, request) => (state.postgres === undefined ? lease.swap(state, request) : swap(state, request)),
    openRole: (state, activation, epoch) =>
      instance.effect(
        'open-role',
        (): Outcome<'open'> => {
          if (databaseOf(state).isAway) return serverAway();
          if (rowOf(state)?.epoch !== epoch) return refused(refusal('lease-row-unexpected', 'The lease has moved.'));
          const isOpen = open(state, { kind: 'service', of: activation });
          return isOpen ? ok('open') : refused(refusal('activation-spent', `${activation} is locked out.`));
        },
        { lies: { denied }, far: true },
      ),
    async lockOut(state, activation) {
      const database = databaseOf(state);
      const step = (name: string, work: (roles: readonly DatabaseRole[]) => void) =>
        instance.effect(name, (): Outcome<'locked-out'> => {
          if (database.isAway) return serverAway();
          const holderRoles = database.writers.filter(({ kind, of }) => kind === 'holder' && of === activation);
          work([{ kind: 'service', of: activation }, ...holderRoles]);
          return ok('locked-out');
        });
      const locked = await step('lock-roles', (roles) => database.lock(flaw === 'locks-nobody' ? [] : roles));
      return locked.ok && flaw !== 'keeps-sessions'
        ? step('end-sessions', (roles) => database.endSessions(roles))
        : locked;
    },
    writers: (state) =>
      instance.read(() => {
        const { isAway, writers } = databaseOf(state);
        const activations = writers.filter(({ kind }) => kind === 'service' || kind === 'holder').map(({ of }) => of);
        return isAway ? unknown(AWAY) : seen([...new Set(activations)]);
      }),
  };
}
