import assert from 'node:assert/strict';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { DatabaseFindings, MigrationGrant, MigrationPort } from '@idunn/authority';
import type { Plan, SealedRelease, StateStore } from '@idunn/config';
import { digestBytes, ok, systemClock, systemTimers } from '@idunn/kernel';
import { createBackupDriver, createPostgresStore, identifier, inSession, TemporaryServers } from '@idunn/stores';
import { postgresSite, type TestPostgres } from '@idunn/stores/testing';
import { createSandboxFinder, findBubblewrap } from '@idunn/system';
import { createMigrationDriver } from '../../../process/tasks/migration-driver.ts';
import { GROUPS, must, RELEASE } from '../../../process/testing/bench.ts';
import { http, RehearsalBench } from '../../start/testing/rehearsal-bench.ts';

/** Runs each statement, but `touch` writes a file, `redis` dials it and `tls` demands TLS. With a port it serves. */
const PROGRAM = `import pg from '${import.meta.resolve('pg')}';
  import { writeFileSync } from 'node:fs';
  import { createServer } from 'node:http';
  import { connect } from 'node:net';
  const [port, root, ...statements] = process.argv.slice(2);
  const client = new pg.Client(process.env.DATABASE_URL + (statements[0] === 'tls' ? '&sslmode=no-verify' : ''));
  await client.connect();
  for (const text of statements) {
    if (text === 'touch') writeFileSync(root + '/uploads/a', 'new');
    else if (text === 'redis') connect(Number(new URL(process.env.BROKER).port), '127.0.0.1').end();
    else await client.query(text).catch((error) => { console.error(error.message); process.exit(1); });
  }
  if (port === 'none') await client.end();
  else createServer((_, answer) => answer.end()).listen(Number(port), '127.0.0.1');`;

const sandbox = createSandboxFinder(() => findBubblewrap());
export const NO_SANDBOX = GROUPS.skip || (!(await sandbox()).ok && 'bubblewrap does not work here');
export const signal = new AbortController().signal;

/** The statements of a build's migration and of its start. */
export interface SqlBuild {
  readonly migrate?: readonly string[];
  readonly start?: readonly string[];
  readonly copyLimitBytes?: number;
}

/** A migration port with real programs on a real server. `schema` is `null` before the first deployment. */
export async function databaseBench(
  t: TestContext,
  server: TestPostgres,
  schema: string | null,
  stores: readonly StateStore[] = [],
) {
  const bench = new RehearsalBench(t);
  chmodSync(bench.root, 0o711);
  const { lease, postgres: servers, state } = postgresSite(t, server, { state: { stores }, store: { overlap: true } });
  const url = server.superuserUrl.replace(/postgres$/, state.stateId);
  const sql = <Row>(text: string): Promise<readonly Row[]> =>
    inSession(url, (session) => session.query(`SET ROLE ${identifier(state.stateId)}; ${text}`));
  if (schema !== null) {
    must(await lease.prepare(state));
    await sql(schema);
  }
  writeFileSync(bench.file('service.mjs'), PROGRAM);
  const service = await bench.program('service', { environment: { BROKER: { literal: 'redis://127.0.0.1:1' } } });
  const program = { ...service.program, digest: (await bench.driver.context.digests.of(process.execPath)).digest };
  const files = [{ path: 'service.mjs', digest: digestBytes(PROGRAM) }];
  const directoryOf = async (): Promise<string> => bench.root;
  const timers = systemTimers;
  const backup = createBackupDriver({ scratch: join(bench.root, 's'), lease, directoryOf, timers, log: assert.fail });
  const temporary = new TemporaryServers({ data: join(bench.root, 'data'), sockets: join(bench.root, 'sockets') });
  const databases = { servers, temporary, path: server.bin, clock: systemClock(), timers };
  const daemon = (): MigrationPort =>
    createMigrationDriver({
      ...bench.driver.context,
      backup,
      lease,
      sandbox,
      directoryOf,
      servers: { postgres: createPostgresStore(databases) },
      directory: join(bench.root, 'migrations'),
      hidden: () => [],
      installed: async () => ok({ target: 'game', artifacts: [{ id: 'app', files }] } as unknown as SealedRelease),
      rehearse: (request, withdrawn) => bench.driver.rehearse(request, withdrawn),
    });
  const port = daemon();
  let grants = 0;

  function grantOf({ migrate, start = [], copyLimitBytes = 1e9 }: SqlBuild): MigrationGrant {
    const words = (texts: readonly string[]) => [{ slot: 'state-root' }, ...texts.map((literal) => ({ literal }))];
    const run = migrate === undefined ? null : { program, args: [{ literal: 'none' }, ...words(migrate)] };
    const migrations = [{ from: [state.schema], to: state.schema, run, reversible: true, timeoutMs: 60_000 }];
    const plan = {
      fleet: 'bench',
      target: 'game',
      source: { commit: 'new' },
      state,
      health: http('/'),
      launch: { ...service, args: [{ slot: 'endpoint-port' }, ...words(start)] },
      transition: { kind: 'none', migrations, everyRelease: 0, releaseCommand: true },
      rehearsal: { timeoutMs: 60_000, copyLimitBytes },
    } as unknown as Plan;
    grants += 1;
    const change = { plan, release: RELEASE, from: state.schema, migrations: [0] };
    const id = `tx${bench.root.slice(-6)}-${grants}`;
    return { ...change, id, incarnation: `game@${RELEASE}`, epoch: 0, keepsSchema: true, withoutBackup: true };
  }

  async function findings(build: SqlBuild, incumbent?: SqlBuild): Promise<DatabaseFindings> {
    const change = { ...grantOf(build), ...(incumbent && { incumbent: grantOf(incumbent) }) };
    return must(await port.rehearse(change, signal)).database ?? assert.fail('no findings');
  }
  return { bench, lease, databases, state, url, sql, port, daemon, grantOf, findings };
}

/** A statement that fails unless the condition holds. */
export const demand = (condition: string): string => `DO $$ BEGIN ASSERT ${condition}; END $$`;
