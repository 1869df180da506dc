import type { LeasePort, LeaseRows, OwnerClaim, SwapAnswer, SwapRequest } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { absent, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import { claimOfBoth, noteClaim } from '../server/claims.ts';
import { unknownAfter } from '../server/evidence.ts';
import { lackOf, readMarker, writeMarker } from '../server/marker.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';
import { describeDatabase, MysqlAccess, type MysqlDatabase, type MysqlOptions } from './access.ts';
import { resumeEvents } from './events.ts';
import { lockOut, openLogin } from './logins.ts';
import { claimRow, createDatabase, ensureRow, noteTables, ownRow, readRow, setRow } from './row.ts';

/** Adds MySQL to a lease on files. The lease stays in its file, and the server's login follows it. */
export function withMysql(
  files: SqliteLease,
  options: MysqlOptions,
): { readonly lease: SqliteLease; readonly mysql: MysqlAccess } {
  const access = new MysqlAccess(options);
  const server = serverLease(files, access);
  const leaseFor = (state: StateContract): ServerLease => (state.mysql === undefined ? files : server);
  const lease: SqliteLease = {
    prepare: (state) => leaseFor(state).prepare(state),
    read: (state) => leaseFor(state).read(state),
    swap: (state, request) => leaseFor(state).swap(state, request),
    adopt: (state, epoch) => leaseFor(state).adopt(state, epoch),
    look: (state) => leaseFor(state).look(state),
    mark: (state, marking) => leaseFor(state).mark(state, marking),
    readClaim: (state) => leaseFor(state).readClaim(state),
    writeClaim: (state, claim, over) => leaseFor(state).writeClaim(state, claim, over),
    exchange: (state, request) => leaseFor(state).exchange(state, request),
    writeNonce: (state, nonce) => files.writeNonce(state, nonce),
    sync: (state) => files.sync(state),
    finishExchange: (state, request) => files.finishExchange(state, request),
    release(state) {
      // A server that hangs must not delay the caller.
      access.release(state).catch(() => undefined);
      return files.release(state);
    },
    close: () => access.close().then(() => files.close()),
  };
  return { lease, mysql: access };
}

type ServerLease = Omit<SqliteLease, 'writeNonce' | 'sync' | 'finishExchange' | 'release' | 'close'>;

const serverLease = (files: SqliteLease, access: MysqlAccess): ServerLease => ({
  prepare: (state) => access.inTurn(state, (db) => prepare(db, files)),
  async read(state) {
    // Without a marker the database is new, although the lease file may be older. Report no row then, so that the
    // file's epochs do not make the database look as if it had served.
    const marker = await readMarker(state);
    return marker.ok && marker.value === null ? absent : files.read(state);
  },
  async swap(state, request) {
    const answer = await access.inTurn(state, (db) => swap(db, files, request));
    if (answer.ok) return answer.value;
    if (answer.refusal.code === 'fence-not-proven') return { kind: 'busy', store: state.mysql?.id ?? '' };
    // A service must be stoppable without its server, so a move to no holder changes only the file. The next grant ends
    // the sessions that are left.
    return request.to.activation === null ? files.swap(state, request) : unknownAfter(answer.refusal);
  },
  adopt: (state, epoch) =>
    access.inTurn(state, async (db) => {
      const rows = await files.adopt(state, epoch);
      // In a region, a database that did not arrive must not be replaced by an empty one (I15).
      if (state.mysql?.inRegion === true && (await readRow(db))?.database !== 'present')
        return storeMissing(db, `the ${describeDatabase(db)} is not in the data that arrived`);
      const row = rows.ok ? await ensureRow(db) : rows;
      const accepted = row.ok ? await setRow(db, { claim: null }).then(() => acceptDatabase(db)) : row;
      return accepted.ok ? rows : accepted;
    }),
  async look(state) {
    const sight = await files.look(state);
    if (sight.kind !== 'seen') return sight;
    const lack = await access.use(state, describeLoss);
    if (!lack.ok) return unknownAfter(lack.refusal);
    if (lack.value === null) return sight;
    return seen({ ...sight.value, lacks: [...sight.value.lacks, lack.value], lacksDatabase: true });
  },
  async mark(state, marking) {
    const id = await files.mark(state, marking);
    const accepted =
      id.ok && (marking === 'accept' || marking === 'anew') ? await access.inTurn(state, acceptDatabase) : id;
    return accepted.ok ? id : accepted;
  },
  async readClaim(state) {
    const combinedClaim = await access.use(state, async (db) =>
      ok(claimOfBoth(db.fleet, (await readRow(db))?.claim ?? null, await files.readClaim(state))),
    );
    return combinedClaim.ok ? combinedClaim.value : unknownAfter(combinedClaim.refusal);
  },
  writeClaim: (state, claim, read) =>
    access.inTurn(state, async (db) => {
      const over = await claimServer(db, files, claim, read);
      return over.ok ? files.writeClaim(state, claim, over.value) : over;
    }),
  exchange: (state, request) =>
    access.inTurn(state, async (db) => {
      const over = await claimServer(db, files, request.claim, request.over);
      if (!over.ok) return over;
      const accepted = await acceptDatabase(db);
      return accepted.ok ? files.exchange(state, { ...request, over: over.value }) : accepted;
    }),
});

async function claimServer(db: MysqlDatabase, files: LeasePort, claim: OwnerClaim, over: OwnerClaim | null) {
  const claimed = await claimRow(db, claim, over);
  return claimed.ok ? ok(await noteClaim(db.state, files, claim, over)) : claimed;
}

/** Describes how the state's database was lost (I15). The value is `null` if it is intact, or was never created. */
async function describeLoss(db: MysqlDatabase): Promise<Outcome<string | null>> {
  // Read the marker first. It is written after the row, so a marker proves that the row has existed.
  const marker = await readMarker(db.state);
  if (!marker.ok) return marker;
  if (marker.value === null) return ok(null);
  const lack = lackOf(db.state, describeDatabase(db), marker.value, await readRow(db));
  if (lack === null) await noteTables(db);
  return ok(lack);
}

/** Whatever the server holds now becomes the state's database. A missing one is created empty. */
async function acceptDatabase(db: MysqlDatabase): Promise<Outcome<unknown>> {
  const row = await ensureRow(db);
  if (!row.ok) return row;
  if (row.value.database !== 'present') await setRow(db, { had_tables: false }).then(() => createDatabase(db));
  return writeMarker(db.state, row.value, null);
}

async function prepare(db: MysqlDatabase, files: LeasePort): Promise<Outcome<LeaseRows>> {
  const rows = await files.prepare(db.state);
  const marker = rows.ok ? await readMarker(db.state) : rows;
  if (!marker.ok) return marker;
  const lack =
    marker.value === null
      ? await acceptDatabase(db).then((accepted) => (accepted.ok ? ok(null) : accepted))
      : await describeLoss(db);
  if (!lack.ok) return lack;
  return lack.value === null ? rows : storeMissing(db, lack.value);
}

const storeMissing = ({ storeId }: MysqlDatabase, lack: string): Outcome<never> =>
  refused(refusal('store-missing', `The store ${storeId} is gone: ${lack}.`));

/**
 * Moves the lease. The server finishes a statement even after its program is gone, so the old sessions end before the
 * grant (I1). The file moves last: once it names the new holder, nobody calls this again.
 */
async function swap(db: MysqlDatabase, files: LeasePort, request: SwapRequest): Promise<Outcome<SwapAnswer>> {
  const { from, to, deadlineMs } = request;
  const rows = await files.read(db.state);
  if (rows.kind === 'unknown') return ok(rows);
  const [currentRow] = rows.kind === 'seen' ? Object.values(rows.value) : [];
  // Change the server only if the file still names the old holder. Otherwise the file's swap alone gives the answer.
  if (currentRow?.epoch === from.epoch && currentRow.activation === from.activation) {
    const row = await ownRow(db);
    if (row.ok && row.value?.isPlacing)
      return refused(refusal('restore-unfinished', `A restore of the ${describeDatabase(db)} is half done.`));
    const locked = row.ok ? await lockOut(db, 'app', deadlineMs) : row;
    if (!locked.ok) return locked;
    if (row.ok && row.value !== null) await noteTables(db);
    if (to.activation !== null) {
      await setRow(db, { state_schema: to.stateSchema });
      await resumeEvents(db);
      await openLogin(db, 'app', db.passwordOf(to.activation));
    }
  }
  return ok(await files.swap(db.state, request));
}
