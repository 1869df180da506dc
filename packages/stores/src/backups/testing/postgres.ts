import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { ReplaceRequest } from '@idunn/authority';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import { systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { inSession } from '../../postgres/connection.ts';
import type { TestPostgres } from '../../postgres/testing/server.ts';
import { leaseMove, postgresSite } from '../../postgres/testing/site.ts';
import { type BackupDriverOptions, createBackupDriver } from '../driver.ts';

/** The first column of the last statement's rows. */
export const sqlAt = async (url: string, text: string): Promise<readonly unknown[]> =>
  (await inSession(url, (session) => session.query<object>(text))).map((row) => Object.values(row)[0]);

/** The real backup driver over a state with a database and uploads. Nothing is prepared before `serve`. */
export function postgresBackups(t: TestContext, server: TestPostgres) {
  const stores = [{ id: 'uploads', kind: 'files', path: 'uploads' }] as const;
  const { lease, postgres, servers, databases, state } = postgresSite(t, server, {
    state: { stores, fence: 'tree-empty' },
  });
  const top = mkdtempSync(join(tmpdir(), 'idunn backup '));
  t.after(() => removeTree(top));
  const uploads = join(state.root, 'uploads');
  mkdirSync(uploads);
  const plan = { ...SAMPLE_BUILD.plan, fleet: 'f', state };
  const { fleet, target, launch } = plan;
  const options = {
    scratch: join(top, 'scratch'),
    lease,
    servers,
    timers: systemTimers,
    directoryOf: async () => top,
  };
  /** A new driver knows as little as that of a restarted daemon. */
  const open = (changes: Partial<BackupDriverOptions> = {}) =>
    createBackupDriver({ ...options, log: (text) => t.diagnostic(text), ...changes });
  const asSuperuser = (text: string, database = state.stateId) =>
    sqlAt(server.superuserUrl.replace(/postgres$/, database), text);
  let count = 0;

  async function row() {
    const rows = await lease.read(state);
    return (rows.kind === 'seen' && rows.value['db']) || { epoch: 0, activation: null };
  }

  /** Gives a new activation the lease, and returns its URL. */
  async function serve(): Promise<string> {
    must(await lease.prepare(state));
    const [held, activation] = [await row(), `act-${++count}`];
    const claim = { fleet, target, stateId: state.stateId, highestEpoch: held.epoch + 1 };
    must(await lease.writeClaim(state, { schema: 'idunn.owner-claim/v1', ...claim }, null));
    await lease.swap(state, leaseMove(held.epoch, held.activation, activation));
    return must(await postgres.urlOf(state, { kind: 'service', activation }));
  }

  async function intend(file: string, driver = open(), keepsDatabase = false) {
    const request = { id: `restore-${++count}`, plan, file };
    const backup = must(await driver.verify({ ...request, keepsDatabase }, t.signal));
    const epoch = Math.max(backup.epoch, (await row()).epoch) + 1;
    return { ...request, ...backup, epoch, over: null, actor: 'ada', askedAtMs: count } satisfies ReplaceRequest;
  }

  return {
    top,
    plan,
    state,
    lease,
    postgres,
    servers,
    databases,
    open,
    row,
    serve,
    intend,
    asSuperuser,
    async write(url: string, name: string): Promise<void> {
      await sqlAt(
        url,
        `CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, name text);
        INSERT INTO notes (name) VALUES ('${name}')`,
      );
      writeFileSync(join(uploads, name), '');
    },
    content: async () => ({
      rows: await asSuperuser('SELECT name FROM notes ORDER BY id'),
      files: readdirSync(uploads),
    }),
    /** The databases and roles that restores have left. */
    strays: () =>
      asSuperuser(
        `SELECT * FROM (SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles) AS names
        WHERE datname ~ '^${state.stateId}_(incoming|replaced)'`,
        'postgres',
      ),
    async take(of = state) {
      const id = `backup-${++count}`;
      const by = { kind: 'manual', takenAt: new Date(0).toISOString(), actor: 'ada', reason: null } as const;
      const about = { fleet, target, revision: 'abc', ...by };
      return must(await open().take({ id, state: of, launch, file: join(top, id), about }, t.signal));
    },
    restore: async (file: string, driver = open()) => must(await driver.replace(await intend(file, driver), t.signal)),
  };
}
