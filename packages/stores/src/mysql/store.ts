import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { stateOf } from '../backups/stores.ts';
import { readBareDump } from '../server/bare-dump.ts';
import { liveMigrationOf } from '../server/live-migration.ts';
import { loadBackup } from '../server/load-backup.ts';
import { onGrowingCopies } from '../server/stages.ts';
import type { DatabaseLogin } from '../store/port.ts';
import type { ServerStorePort } from '../store/server-port.ts';
import type { MysqlAccess, MysqlDatabase } from './access.ts';
import { readMysqlCatalog } from './catalog.ts';
import { type CopyDeps, copyFailed, likenessOf, withEmptyDatabase, withLoadedDump } from './copies.ts';
import { dumpDatabase } from './dump/snapshot.ts';
import { pauseEvents } from './events.ts';
import { remedyFor } from './faults.ts';
import { checkFit } from './fitness.ts';
import { openMysqlDump } from './load.ts';
import { lockOut, loginOf, openLogin } from './logins.ts';
import { versionOf } from './programs.ts';
import { dropIncoming, loadingOf, restoreOf } from './restore.ts';
import { dropAll, ensureRow, ownRow } from './row.ts';
import { tablesOf } from './tables.ts';
import { withTrialCopy } from './trial.ts';
import { fullOutlook, quickOutlook, sizeOf } from './undo.ts';
import { programUrl } from './url.ts';

export interface MysqlStoreDeps extends CopyDeps {
  readonly access: MysqlAccess;
  readonly lease: Pick<LeasePort, 'read'>;
}

export function createMysqlStore(deps: MysqlStoreDeps): ServerStorePort {
  const { access, path } = deps;
  const lockOutAll = (state: StateContract) => access.inTurn(state, lockOutBoth);
  return {
    exists: () => true,
    bytes: (state) => access.apart(state, (db) => sizeOf(db).then(ok)).then((size) => (size.ok ? size.value : null)),
    check: async () => null,
    snapshot: (order, { signal }) => access.apart(order.state, (db) => dumpDatabase(db, order, signal)),
    load: (order, backup, { signal }) =>
      loadBackup('mysql', loadingOf(access, stateOf(order.plan), order.id), order, backup, signal),
    drop: (state) =>
      access.apart<unknown>(state, async (db) => {
        const row = await ownRow(db);
        const locked = row.ok && row.value !== null ? await lockOutAll(state) : null;
        return locked?.ok ? ok(await dropAll(db)) : (locked ?? row);
      }),
    urlOf: (state, login) => access.use(state, (db) => urlOf(db, login, deps.lease)),
    readDump: (file, state) => readBareDump(file, state, { command: 'mysqldump -R -E DATABASE', open: openMysqlDump }),
    restoreOf: (state, id) => restoreOf(access, state, id),
    sweep: (state) => access.apart(state, async (db) => ((await ownRow(db)).ok ? dropIncoming(db) : ok(null))),
    lockOutAll,
    async onTrialCopy({ state, rehearsal }, signal, attempt) {
      await access.refresh(state);
      const fit = await access.inTurn(state, checkFit);
      if (!fit.ok) return fit;
      return access.use(state, async (source) => {
        const row = await ensureRow(source);
        const likeness = await likenessOf(source, path);
        if (!row.ok) return row;
        if (!likeness.ok) return likeness;
        const order = { source, likeness: likeness.value, exists: row.value.database === 'present' };
        const room = { limitBytes: rehearsal.copyLimitBytes, freeBytes: await deps.places.freeBytes() };
        return onGrowingCopies(
          { tables: await tablesOf(source), foreignKeys: [] },
          room,
          signal,
          (selection, hasLarger) =>
            withTrialCopy(deps, { ...order, selection }, signal, (copy) => attempt(copy, hasLarger)),
        ).catch((error: unknown) => copyFailed(error, signal));
      });
    },
    onLoadedDump: ({ state, file }, signal, work) =>
      access.use(state, async (source) => {
        const likeness = await likenessOf(source, path);
        return likeness.ok ? withLoadedDump(deps, { source, likeness: likeness.value, file }, signal, work) : likeness;
      }),
    onEmptyDatabase: (state, signal, work) => withEmptyDatabase(deps, access.withoutServer(state), signal, work),
    productOf: (state) =>
      access.use(state, async ({ session }) => {
        const version = await versionOf(session);
        if (!version.ok) return version;
        const { product, major, minor } = version.value;
        // MariaDB is the machine's own package, in whichever version that has.
        return ok(product === 'MySQL' ? `mysql:${major}.${minor}` : 'mariadb');
      }),
    remedyFor,
    migrationOf(grant, directory) {
      const state = stateOf(grant.plan);
      return liveMigrationOf(grant, directory, {
        url: () => access.use(state, (db) => urlOf(db, { kind: 'migration', grant: grant.id }, deps.lease)),
        open: () =>
          access.inTurn(state, async (db) => {
            const locked = await lockOutBoth(db);
            return locked.ok ? openLogin(db, 'app', db.passwordOf(grant.id)).then(() => ok('open' as const)) : locked;
          }),
        // A later holder has the same login, and its grant has ended this one's sessions.
        lockOut: async () => ((await holderOf(deps.lease, state)) === null ? lockOutAll(state) : ok('locked-out')),
        catalog: () => access.apart(state, (db) => readMysqlCatalog(db).then(ok)),
      });
    },
    undoOf: (state) => ({
      outlook: () => access.apart(state, async (db) => ok({ ...(await fullOutlook(db)), prepareMs: 0 })),
      pauseWriters: () => lockOutAll(state),
      prepare: () => access.apart(state, (db) => quickOutlook(db).then(ok)),
      fingerprint: async () => refused(refusal('mysql-unavailable', 'MySQL cannot prove that nothing was committed.')),
      discard: async () => ok(null),
    }),
  };
}

/**
 * Locks out the app's login and the reader's, whose transaction would block a change of the tables. A running event
 * ends with the app's sessions.
 */
async function lockOutBoth(db: MysqlDatabase): Promise<Outcome<'locked-out'>> {
  const row = await ownRow(db);
  if (!row.ok || row.value === null) return row.ok ? ok('locked-out') : row;
  await pauseEvents(db);
  const locked = await lockOut(db, 'app');
  return locked.ok ? lockOut(db, 'read') : locked;
}

async function holderOf(lease: MysqlStoreDeps['lease'], state: StateContract): Promise<string | null> {
  const rows = await lease.read(state);
  return rows.kind === 'seen' ? (Object.values(rows.value)[0]?.activation ?? null) : null;
}

async function urlOf(
  db: MysqlDatabase,
  login: DatabaseLogin,
  lease: MysqlStoreDeps['lease'],
): Promise<Outcome<string>> {
  if (login.kind === 'reader') {
    const row = await ownRow(db);
    return row.ok ? ok(programUrl(await openLogin(db, 'read', db.passwordOf('reader')))) : row;
  }
  if (login.kind === 'holder' && (await holderOf(lease, db.state)) !== login.activation)
    return refused(refusal('lease-row-unexpected', `${login.activation} does not hold the lease of ${db.name}.`));
  const secret = db.passwordOf(login.kind === 'migration' ? login.grant : login.activation);
  return ok(programUrl({ ...loginOf(db, 'app', secret), database: db.name }));
}
