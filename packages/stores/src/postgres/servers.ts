import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type DatabaseLogin } from '../store/port.ts';
import type { ServerAccess, StateDatabase } from './access.ts';
import { inSession } from './connection.ts';
import { dropState } from './drop.ts';
import { lockOut, lockOutAll } from './fence.ts';
import { checkServer, tryLogin } from './fitness.ts';
import { holderRoleOf, roleOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import { ensureRow } from './provision.ts';
import { openReader } from './reader.ts';
import { migrationRole, openRole, roleUrl } from './roles.ts';
import { describe, readRow } from './row.ts';
import { formatUrl } from './url.ts';

const SIZE_LIMIT_MS = 30_000;

export const createServers = (access: ServerAccess): PostgresServers => ({
  urlOf: (state, login) =>
    access.use(state, async (db) => {
      // A pooler may have TLS where the server has none.
      const isDirect = db.store.pooler === undefined || login.kind === 'migration';
      return urlOf(isDirect ? await access.withSslMode(db) : db, login);
    }),
  adminUrl: (state, dbname) =>
    access.use(state, async ({ admin }) => ok(formatUrl({ ...admin, ...(dbname && { dbname }) }))),
  async check(state, { triesLogin } = { triesLogin: true }) {
    await access.refreshUrl(state);
    return access.inTurn(state, async (db) => {
      const fit = await checkServer(db);
      return fit.ok && triesLogin && (await readRow(db))?.database === 'present' ? tryLogin(db) : fit;
    });
  },
  bytes: (state) =>
    access.use(state, async ({ admin, name }) => {
      // The lease's shared session must not wait for this.
      const sql = 'SELECT pg_database_size(oid)::float8 AS bytes FROM pg_database WHERE datname = $1';
      const ask = (session: Session) => session.query<{ bytes: number }>(sql, [name]);
      return ok((await inSession(formatUrl(admin), ask, { answerLimitMs: SIZE_LIMIT_MS }))[0]?.bytes ?? null);
    }),
  async ensureRow(state) {
    const row = await access.inTurn(state, ensureRow);
    return row.ok ? ok('present') : row;
  },
  drop: (state) => access.inTurn(state, dropState),
  openMigration: (state, grant, epoch) => access.use(state, (db) => openRole(db, migrationRole(db, grant), epoch)),
  lockOutMigration: (state, grant) => access.use(state, (db) => lockOut(db, migrationRole(db, grant))),
  lockOutAll: (state) => access.use(state, lockOutAll),
});

async function urlOf(db: StateDatabase, login: DatabaseLogin): Promise<Outcome<string>> {
  const { state, store } = db;
  switch (login.kind) {
    case 'service':
      return ok(roleUrl(db, roleOf(state, login.activation), store.pooler));
    case 'migration':
      return ok(roleUrl(db, roleOf(state, login.grant)));
    case 'reader':
      return openReader(db);
    case 'holder': {
      const lease = (await readRow(db))?.lease;
      return lease?.activation === login.activation
        ? ok(roleUrl(db, holderRoleOf(state, login.activation, lease.epoch), store.pooler))
        : refused(
            refusal('lease-row-unexpected', `${login.activation} does not hold the lease of the ${describe(db)}.`),
          );
    }
  }
}
