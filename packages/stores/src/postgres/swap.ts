import type { LeasePort, LeaseRows, SwapAnswer, SwapRequest } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { placeOf } from '../sqlite-lease/place.ts';
import type { StateDatabase } from './access.ts';
import { literal } from './connection.ts';
import { endSessions, type Locking, lock } from './fence.ts';
import { holderRoleOf } from './names.ts';
import { createRole, serviceRole, stopIfSpent } from './roles.ts';
import { type RowVerdict, readRow, refusalOf, stopIf, underRow } from './row.ts';

/** How long a read works on a fence that it finds unfinished. */
const READ_PATIENCE_MS = 2_000;

/**
 * Reads the lease row, or `null` if there is none. Readers take a row without a holder as proof that no earlier holder
 * writes. So this first ends the sessions that an interrupted swap has left, and refuses if it cannot (P1).
 */
export async function readRows(db: StateDatabase): Promise<Outcome<LeaseRows | null>> {
  const row = await readRow(db);
  if (row?.isFencing && row.lease.activation === null) {
    const ended = await endSessions(db, db.clock.monotonicMs() + READ_PATIENCE_MS);
    if (!ended.ok) return ended;
  }
  return ok(row && { [db.store.id]: row.lease });
}

export async function requireRows(db: StateDatabase): Promise<Outcome<LeaseRows>> {
  const rows = await readRows(db);
  if (!rows.ok) return rows;
  return rows.value === null ? refusalOf(db, 'no-row') : ok(rows.value);
}

/** Moves the lease in three steps: lock, end the sessions, grant. A repeat goes on from wherever the row stands. */
export async function swap(db: StateDatabase, files: LeasePort, request: SwapRequest): Promise<Outcome<SwapAnswer>> {
  if (request.to.epoch <= request.from.epoch) throw new RangeError('an epoch only rises');
  const untilMs = db.clock.monotonicMs() + request.deadlineMs;
  const locked = await lock(db, revocation(db, request), untilMs);
  if (locked !== 'done') return toSwapAnswer(db, locked);
  if (!(await endSessions(db, untilMs)).ok) return ok({ kind: 'busy', store: db.store.id });

  // The file is written before the grant, because the engine does not repeat a swap that the server's row shows as
  // done.
  const copied = await copyToFile(db, files, request);
  return copied.kind === 'swapped' ? toSwapAnswer(db, await grant(db, request.to)) : ok(copied);
}

const isAt = ({ epoch, activation }: SwapRequest['from']): string =>
  `(held.epoch = ${epoch} AND held.activation IS NOT DISTINCT FROM ${literal(activation)})`;

export const setRow = ({ epoch, activation, release, stateSchema }: SwapRequest['to']): string => `
  UPDATE idunn.lease SET epoch = ${epoch}, activation = ${literal(activation)}, release = ${literal(release)},
    state_schema = ${literal(stateSchema)} WHERE state_id = held.state_id RETURNING * INTO held;`;

function revocation(db: StateDatabase, { from, to, overlap }: SwapRequest): Locking {
  const successor = to.activation === null ? null : serviceRole(db, to.activation);
  const revoked = successor === null ? to : { ...to, activation: null, release: null };
  const checks = [
    stopIf(isAt(to), 'done'),
    stopIf(`NOT ${isAt(from)} AND NOT ${isAt(revoked)}`, 'differs'),
    successor === null ? '' : stopIfSpent(successor),
  ];
  // Choose the roles to lock. With overlap, those are the `holder` roles and every role of another fleet, because
  // fleets never overlap. Without it, they are all but the successor's.
  const which = overlap
    ? `kind = 'holder' OR fleet <> ${literal(db.fleet)}`
    : `name IS DISTINCT FROM ${literal(successor?.name ?? null)}`;
  return { checks: checks.join('\n'), change: setRow(revoked), which };
}

async function grant(db: StateDatabase, to: SwapRequest['to']): Promise<RowVerdict> {
  const { epoch, activation } = to;
  if (activation === null) return 'done';
  return underRow(
    db,
    stopIf(isAt(to), 'done'),
    stopIf(`NOT ${isAt({ epoch, activation: null })}`, 'differs'),
    stopIfSpent(serviceRole(db, activation)),
    setRow(to),
    await createRole(db, serviceRole(db, activation)),
    await createRole(db, { name: holderRoleOf(db.state, activation, epoch), kind: 'holder', activation }),
  );
}

/**
 * Repeats a swap in the lease file, which a gated launcher reads. The file follows the server's row from any lower
 * epoch.
 */
async function copyToFile({ state }: StateDatabase, files: LeasePort, request: SwapRequest): Promise<SwapAnswer> {
  const rows = await files.read(state);
  if (rows.kind === 'unknown') return rows;
  const [from] = rows.kind === 'seen' ? Object.values(rows.value) : [];
  if (from === undefined) return { kind: 'unknown', because: `${state.root} has no lease file` };
  if (placeOf(from, state.stateId, request) === 'to') return { kind: 'swapped' };
  if (from.epoch < request.to.epoch) return files.swap(state, { ...request, from });
  return { kind: 'unknown', because: `the lease file in ${state.root} already has lease ${from.epoch}` };
}

async function toSwapAnswer(db: StateDatabase, verdict: RowVerdict): Promise<Outcome<SwapAnswer>> {
  if (verdict === 'done') return ok({ kind: 'swapped' });
  const rows = verdict === 'differs' ? await requireRows(db) : await refusalOf(db, verdict);
  return rows.ok ? ok({ kind: 'differs', rows: rows.value }) : rows;
}
