import type { LeasePort, StateSight } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok, seen } from '@idunn/kernel';
import { unknownAfter } from '../server/evidence.ts';
import { isEarlierCopy, lackOf, readMarker } from '../server/marker.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';
import { ServerAccess, type ServerAccessOptions, type StateDatabase } from './access.ts';
import { whyUnadministered } from './administration.ts';
import { claimServer, readClaim } from './claim.ts';
import { literal } from './connection.ts';
import { dropOldRoles } from './drop.ts';
import { lockOut } from './fence.ts';
import type { PostgresServers } from './port.ts';
import { acceptDatabase, adopt, hasMovedOn, prepare } from './prepare.ts';
import { openRole, serviceRole, writersOf } from './roles.ts';
import { describe, readRow, refusalOf, underRow } from './row.ts';
import { createServers } from './servers.ts';
import { readRows, swap } from './swap.ts';

/** The lease of every kind of state on a host. */
export type HostLease = SqliteLease & Required<LeasePort>;

/**
 * Adds PostgreSQL to a lease on files. For a state with a database, the server's row alone says who holds the lease.
 * Every other state goes straight to `files`.
 */
export function withPostgres(
  files: SqliteLease,
  options: ServerAccessOptions,
): { readonly lease: HostLease; readonly postgres: PostgresServers } {
  const access = new ServerAccess(options, whyUnadministered);
  const server = serverLease(files, access);
  const of = (state: StateContract): ServerLease => (state.postgres === undefined ? files : server);
  const lease: HostLease = {
    prepare: (state) => of(state).prepare(state),
    read: (state) => of(state).read(state),
    writeNonce: (state, nonce) => of(state).writeNonce(state, nonce),
    swap: (state, request) => of(state).swap(state, request),
    adopt: (state, epoch) => of(state).adopt(state, epoch),
    look: (state) => of(state).look(state),
    mark: (state, marking) => of(state).mark(state, marking),
    sync: (state) => of(state).sync(state),
    readClaim: (state) => of(state).readClaim(state),
    writeClaim: (state, claim, over) => of(state).writeClaim(state, claim, over),
    exchange: (state, request) => of(state).exchange(state, request),
    finishExchange: (state, request) => files.finishExchange(state, request),
    release(state) {
      // A server that hangs must not delay the caller.
      access.release(state).catch(() => undefined);
      return files.release(state);
    },
    openRole: (state, activation, epoch) => access.use(state, (db) => openRole(db, serviceRole(db, activation), epoch)),
    lockOut: (state, activation, deadlineMs) =>
      access.use(state, (db) => lockOut(db, serviceRole(db, activation), deadlineMs)),
    writers: (state) => observe(access, state, (db) => writersOf(db).then(seen)),
    async close() {
      await Promise.all([access.close(), files.close()]);
    },
  };
  return { lease, postgres: createServers(access) };
}

type ServerLease = Omit<SqliteLease, 'finishExchange' | 'release' | 'close'>;

const serverLease = (files: SqliteLease, access: ServerAccess): ServerLease => ({
  prepare: (state) => access.inTurn(state, (db) => prepare(db, files)),
  adopt: (state, epoch) => access.inTurn(state, (db) => adopt(db, files, epoch)),
  look: (state) => look(files, access, state),
  readClaim: (state) => observe(access, state, (db) => readClaim(db, files)),
  async read(state) {
    const rows = await access.use(state, readRows);
    if (!rows.ok) return unknownAfter(rows.refusal);
    return rows.value === null ? absent : seen(rows.value);
  },
  async swap(state, request) {
    const answer = await access.inTurn(state, (db) => swap(db, files, request));
    return answer.ok ? answer.value : unknownAfter(answer.refusal);
  },
  writeNonce: (state, nonce) =>
    access.use(state, async (db) => {
      const verdict = await underRow(
        db,
        `UPDATE idunn.lease SET nonce = ${literal(nonce)} WHERE state_id = held.state_id;`,
      );
      return verdict === 'done' ? ok('written') : refusalOf(db, verdict);
    }),
  async mark(state, marking) {
    const id = await files.mark(state, marking);
    if (!id.ok || (marking !== 'accept' && marking !== 'anew')) return id;
    const accepted = await access.inTurn(state, (db) => acceptDatabase(db, files, marking));
    return accepted.ok ? id : accepted;
  },
  async sync(state) {
    // The server's commits are durable already. The engine calls this once after a handover, when no request waits.
    await access.use(state, (db) => dropOldRoles(db).then(ok));
    return files.sync(state);
  },
  writeClaim: (state, claim, read) =>
    access.inTurn(state, async (db) => {
      const over = await claimServer(db, files, claim, read);
      return over.ok ? files.writeClaim(state, claim, over.value) : over;
    }),
  exchange: (state, request) =>
    access.inTurn(state, async (db) => {
      const over = await claimServer(db, files, request.claim, request.over);
      return over.ok ? files.exchange(state, { ...request, over: over.value }) : over;
    }),
});

async function look(files: SqliteLease, access: ServerAccess, state: StateContract): Promise<Evidence<StateSight>> {
  const sight = await files.look(state);
  if (sight.kind !== 'seen') return sight;
  // The marker is written after the row, so it is read before it.
  const read = await readMarker(state);
  if (!read.ok) return unknownAfter(read.refusal);
  const marker = read.value;
  if (marker === null) return sight;
  return observe(access, state, async (db) => {
    const row = await readRow(db);
    const lack = lackOf(state, describe(db), marker, row);
    if (lack === null || hasMovedOn(marker, row)) return sight;
    const earlier = row !== null && isEarlierCopy(marker, row) && { earlierCopy: { release: row.lease.release } };
    return seen({ ...sight.value, lacks: [...sight.value.lacks, lack], lacksDatabase: true, ...earlier });
  });
}

async function observe<T>(
  access: ServerAccess,
  state: StateContract,
  read: (db: StateDatabase) => Promise<Evidence<T>>,
): Promise<Evidence<T>> {
  const answer: Outcome<Evidence<T>> = await access.use(state, (db) => read(db).then(ok));
  return answer.ok ? answer.value : unknownAfter(answer.refusal);
}
