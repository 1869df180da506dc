import { isDeepStrictEqual } from 'node:util';
import type { LeasePort, LeaseRow, LeaseRows, MachinePorts, OwnerClaim, SwapAnswer } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok, type Refusal, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { Process } from '../world/process.ts';
import { ELSEWHERE } from '../world/sources.ts';
import type { StateRoot, World } from '../world/world.ts';
import { type EngineInstance, silence } from './engine-instance.ts';
import { denied } from './false-replies.ts';

/** The one row of a lease that is kept in a file. */
const FILE = 'lease';

export const targetOf = (state: StateContract): string => state.root.slice('/state/'.length);

export const storesOf = (state: StateContract): readonly string[] =>
  state.lease === 'file' ? [FILE] : state.stores.map(({ id }) => id);

const hasSameOwner = (one: OwnerClaim, other: OwnerClaim): boolean =>
  one.fleet === other.fleet && one.target === other.target;

/** Why `claim` may not replace the existing claim, or `null` if it may. */
export function foreignClaim(existing: OwnerClaim | null, claim: OwnerClaim, over: OwnerClaim | null): Refusal | null {
  if (existing === null || hasSameOwner(existing, claim) || isDeepStrictEqual(existing, over)) return null;
  return refusal('foreign-claim', `The state was claimed by ${existing.fleet}/${existing.target} meanwhile.`);
}

/**
 * The lease port over simulated stores. If a state has several stores, a crash may come between any two of their rows.
 */
export function fakeLease(world: World, instance: EngineInstance): LeasePort {
  const rootOf = (state: StateContract): StateRoot => world.stateOf(targetOf(state));
  const rowMapOf = (state: StateContract): Map<string, LeaseRow> => rootOf(state)[state.lease];
  const rowsOf = (state: StateContract): LeaseRows => Object.fromEntries(rowMapOf(state));
  const setRow = (state: StateContract, store: string, row: LeaseRow): void => {
    rowMapOf(state).set(store, row);
    rootOf(state).openIn = instance;
    world.ledger.note({
      kind: 'row',
      store: `${targetOf(state)}/${store}`,
      epoch: row.epoch,
      activation: row.activation,
    });
  };

  /**
   * Copies the lease to its new location when a build moves it from the stores' rows to a file, or back. The holder and
   * the epoch carry over, as in the real driver (I1).
   */
  const takeOver = (state: StateContract): void => {
    const { claim, [state.lease === 'file' ? 'rows' : 'file']: oldLocation } = rootOf(state);
    const newestOldRow = [...oldLocation.values()].toSorted((a, b) => b.epoch - a.epoch)[0];
    const newLocation = [...rowMapOf(state).entries()];
    if (claim === null || newestOldRow === undefined || !newLocation.every(([, row]) => row.epoch < newestOldRow.epoch))
      return;
    for (const [store] of newLocation) setRow(state, store, { ...newestOldRow, nonce: null });
  };

  /**
   * Lease moves that span several rows run one at a time, as in the real driver. If the engine dies during a move, the
   * moves queued behind it never run.
   */
  const turns = new Map<string, Promise<unknown>>();
  const inTurn = (target: string, move: () => Promise<SwapAnswer>): Promise<SwapAnswer> => {
    const moved = (turns.get(target) ?? Promise.resolve()).then(move, move);
    turns.set(target, moved);
    return moved;
  };

  return {
    prepare: (state) =>
      instance.effect(
        'prepare-lease',
        (): Outcome<LeaseRows> => {
          for (const id of storesOf(state)) {
            if (rowMapOf(state).has(id)) continue;
            const { stateId, schema } = state;
            const row = { stateId, epoch: 0, activation: null, release: null, stateSchema: schema, nonce: null };
            rowMapOf(state).set(id, row);
          }
          rootOf(state).id ??= world.freshStateId();
          takeOver(state);
          return ok(rowsOf(state));
        },
        { lies: { claimed: () => ok({}), denied } },
      ),
    read: (state) =>
      instance.look(
        (): Evidence<LeaseRows> => (rowMapOf(state).size === 0 ? absent : seen(rowsOf(state))),
        (rows) => (world.dice.hits(0.3) ? unknown('the page cannot be read') : garbled(rows)),
      ),
    writeNonce: (state, nonce) =>
      instance.effect(
        'write-nonce',
        (): Outcome<'written'> => {
          const heldBy = [...world.processes.values()].filter((program) => blocksWriters(program, targetOf(state)));
          if (heldBy.length > 0) {
            const detail = { heldBy: heldBy.map(({ handle }) => handle.identity.pid) };
            return refused(refusal('store-busy', 'Somebody hangs in a write of its own.', { detail }));
          }
          for (const [store, row] of rowMapOf(state)) rowMapOf(state).set(store, { ...row, nonce });
          return ok('written');
        },
        { lies: { claimed: () => ok('written'), denied } },
      ),
    swap: async (state, { from, to }): Promise<SwapAnswer> => {
      const holder = from.activation === null ? undefined : world.processes.get(from.activation);
      const stores = storesOf(state);
      const rowAt = (store: string): LeaseRow => {
        const row = rowMapOf(state).get(store);
        if (row === undefined) throw new Error(`the store ${store} has no row`);
        return row;
      };
      const isAt = (row: LeaseRow, at: { epoch: number; activation: string | null }): boolean =>
        row.epoch === at.epoch && row.activation === at.activation;
      const halfway = { epoch: to.epoch, activation: null };
      const write = (store: string, activation: string | null): void => {
        const { release, stateSchema, epoch } = to;
        setRow(state, store, { ...rowAt(store), epoch, activation, release, stateSchema });
      };

      /**
       * Returns the answer that refuses the swap, or `null`. A row that is partly or fully moved is accepted, so that a
       * retry continues where the last attempt stopped.
       */
      const refusalOrNull = (): SwapAnswer | null => {
        if (holder?.alive === true && holder.behaviour === 'holds-database')
          return { kind: 'busy', store: stores[0] ?? '' };
        const hasUnexpectedRow = stores.some((store) => ![from, to, halfway].some((at) => isAt(rowAt(store), at)));
        return hasUnexpectedRow ? { kind: 'differs', rows: rowsOf(state) } : null;
      };

      if (stores.length === 1) {
        return instance.effect(
          'swap',
          (): SwapAnswer => {
            const refused = refusalOrNull();
            if (refused !== null) return refused;
            for (const store of stores) if (!isAt(rowAt(store), to)) write(store, to.activation);
            return { kind: 'swapped' };
          },
          {
            lies: {
              denied: () => ({ kind: 'busy', store: stores[0] ?? '' }),
              garbled: () => ({ kind: 'differs', rows: {} }),
            },
          },
        );
      }

      // Revoke every row before granting any, so that the rows never name two activations at once.
      return inTurn(targetOf(state), async () => {
        for (const store of stores) {
          const refused = await instance.effect('revoke', () => {
            const because = refusalOrNull();
            if (because === null && isAt(rowAt(store), from)) write(store, null);
            return because;
          });
          if (refused !== null) return refused;
        }
        for (const store of stores) {
          await instance.effect('grant-row', () => {
            if (isAt(rowAt(store), halfway)) write(store, to.activation);
          });
        }
        return { kind: 'swapped' };
      });
    },
    adopt: (state, least) =>
      instance.effect('adopt-lease', (): Outcome<LeaseRows> => {
        const place = rowMapOf(state);
        if (state.lease === 'rows' && storesOf(state).some((id) => !place.has(id))) {
          return refused(refusal('store-missing', 'A simulated store has not arrived.'));
        }
        const freeEpochs = [...place.values()].map((row) => row.epoch + Number(row.activation !== null));
        const epoch = Math.max(least, rootOf(state).claim?.highestEpoch ?? 0, ...freeEpochs);
        rootOf(state).claim = null;
        for (const id of storesOf(state)) {
          const stateSchema = (state.lease === 'rows' ? place.get(id)?.stateSchema : undefined) ?? state.schema;
          place.set(id, { stateId: state.stateId, epoch, activation: null, release: null, stateSchema, nonce: null });
        }
        world.moved(targetOf(state), 'adopted');
        return ok(rowsOf(state));
      }),
    // Draws no random numbers, so that the watch's rounds do not change a seed's run.
    async look(state) {
      if (!instance.alive) return silence();
      const { id = null, claim, rows, file, lacks = false, inUseAt } = rootOf(state);
      const owner = claim && `${claim.fleet}/${claim.target}`;
      const stores = { hasStores: rows.size + file.size > 0, lacks: lacks ? ['a simulated store is missing'] : [] };
      const epoch = claim?.highestEpoch ?? null;
      return seen({ id, owner, epoch, ...stores, places: {}, isOutdated: id === null, isInUse: inUseAt === epoch });
    },
    mark(state, marking) {
      const write = (): Outcome<string> => {
        const root = rootOf(state);
        if (marking === 'accept' || marking === 'anew') delete root.lacks;
        if (marking !== 'update') root.inUseAt = marking === 'running' ? root.claim?.highestEpoch : undefined;
        root.id ??= world.freshStateId();
        return ok(root.id);
      };
      // The watch writes `running` and `stopped` between transactions, so those two marks add no crash points.
      if (marking !== 'running' && marking !== 'stopped') return instance.effect('mark-state', write);
      return instance.alive ? Promise.resolve(write()) : silence();
    },
    sync: () => instance.effect('sync', (): Outcome<'durable'> => ok('durable'), { lies: { denied } }),
    readClaim: (state) =>
      instance.look(
        (): Evidence<OwnerClaim> => {
          const { claim } = rootOf(state);
          return claim === null ? absent : seen(claim);
        },
        (claim) =>
          claim.kind === 'seen' ? seen({ ...claim.value, fleet: 'elsewhere' }) : unknown('it cannot be read'),
      ),
    writeClaim: (state, claim, over) =>
      instance.effect(
        'write-claim',
        (): Outcome<'written'> => {
          const foreign = foreignClaim(rootOf(state).claim, claim, over);
          if (foreign !== null) return refused(foreign);
          rootOf(state).claim = claim;
          world.ledger.note({ kind: 'claimed', root: targetOf(state), fleet: claim.fleet });
          return ok('written');
        },
        { lies: { denied } },
      ),
  };
}

export const fakeUpkeep = (world: World, instance: EngineInstance): NonNullable<MachinePorts['upkeep']> => ({
  closeState: (_target, state) =>
    instance.effect('close-state', () => {
      delete world.stateOf(targetOf(state)).openIn;
      return null;
    }),
});

/** Whether the process hangs in its own write, blocking every other writer. */
const blocksWriters = ({ alive, behaviour, writing, activation }: Process, target: string): boolean =>
  alive && writing && behaviour === 'holds-database' && activation.target === target;

/** Makes one store's row name another activation. */
function garbled(rows: Evidence<LeaseRows>): Evidence<LeaseRows> {
  const [store, row] = rows.kind === 'seen' ? (Object.entries(rows.value)[0] ?? []) : [];
  if (rows.kind !== 'seen' || store === undefined || row === undefined) return rows;
  return seen({ ...rows.value, [store]: { ...row, activation: ELSEWHERE.activation } });
}
