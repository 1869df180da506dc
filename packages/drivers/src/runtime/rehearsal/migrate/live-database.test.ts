import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { MigrationGrant } from '@idunn/authority';
import { inSession } from '@idunn/stores';
import { connect, liveDatabaseOf, noPostgres, startPostgres, type TestPostgres } from '@idunn/stores/testing';
import { codeOf, must, RELEASE } from '../../process/testing/bench.ts';
import { GrantStore } from './grant-store.ts';
import { databaseBench, NO_SANDBOX, signal } from './testing/database-bench.ts';

const SCHEMA = "CREATE TABLE orders (note text); INSERT INTO orders VALUES ('a'), ('a')";
const ADDS = 'ALTER TABLE orders ADD coupon text';

type Site = Awaited<ReturnType<typeof databaseBench>>;
const liveOf = ({ databases, bench }: Site, grant: MigrationGrant) =>
  liveDatabaseOf(databases.servers, grant, join(bench.root, 'migrations'));
const assertLockedOut = async (site: Site, grant: MigrationGrant): Promise<void> =>
  assert.rejects(connect(must(await liveOf(site, grant).url())), /not permitted to log in|authentication failed/);

describe('a migration of the live database', { skip: noPostgres() || NO_SANDBOX }, () => {
  let server: TestPostgres;
  before(async () => {
    server = await startPostgres();
  });
  after(() => server.stop());

  test('P2: runs beside a holder only with overlap, runs once, and is then locked out', async (t) => {
    const site = await databaseBench(t, server, SCHEMA);
    const { lease, state, port } = site;
    const to = { epoch: 1, activation: 'old', release: RELEASE, stateSchema: state.schema };
    await lease.swap(state, { from: { epoch: 0, activation: null }, to, deadlineMs: 30_000 });
    const grant = { ...site.grantOf({ migrate: [ADDS] }), epoch: 1, overlap: true } as const;
    const [{ overlap: _, ...exclusive }, { withoutBackup: __, ...unsaved }] = [grant, grant];
    for (const wrong of [exclusive, unsaved, { ...grant, epoch: 0 }]) {
      assert.equal(codeOf(await port.run(wrong, signal)), 'migration-grant-void');
    }
    const end = must(await port.run(grant, signal));
    assert.equal(end.outcome, 'succeeded', end.detail);
    assert.deepEqual(must(await site.daemon().run(grant, signal)), end);
    await site.sql('SELECT coupon FROM orders');
    await assertLockedOut(site, grant);
    assert.deepEqual(readdirSync(join(site.bench.root, 'migrations')), ['game.json', 'runs']);
  });

  test('changes the files beside the database', async (t) => {
    const { state, port, grantOf } = await databaseBench(t, server, SCHEMA, [
      { id: 'uploads', kind: 'files', path: 'uploads' },
    ]);
    mkdirSync(join(state.root, 'uploads'));
    const end = must(await port.run(grantOf({ migrate: [ADDS, 'touch'] }), signal));
    assert.deepEqual([end.detail, readFileSync(join(state.root, 'uploads/a'), 'utf8')], ['exit code 0', 'new']);
  });

  test('names the changes and the invalid index that its failure left', async (t) => {
    const { port, grantOf } = await databaseBench(t, server, SCHEMA);
    const grant = grantOf({ migrate: [ADDS, 'CREATE UNIQUE INDEX CONCURRENTLY once ON orders (note)'] });
    assert.match(must(await port.run(grant, signal)).detail, /committed.*adds orders.coupon.*IF EXISTS public.once/s);
  });

  test('its rehearsal names a table that it empties or drops, but none that it renames', async (t) => {
    const { port, grantOf } = await databaseBench(t, server, `${SCHEMA}; CREATE TABLE unused ()`);
    const emptiedBy = async (statement: string) =>
      must(await port.rehearse(grantOf({ migrate: [statement] }), signal)).emptied;
    assert.deepEqual(await emptiedBy('DELETE FROM orders'), ['orders']);
    assert.deepEqual(await emptiedBy('DROP TABLE orders'), ['orders']);
    assert.equal(await emptiedBy('ALTER TABLE orders RENAME TO purchases'), undefined);
  });

  test('explains a lock timeout', async (t) => {
    const { port, grantOf, url } = await databaseBench(t, server, SCHEMA);
    await inSession(url, async (report) => {
      await report.query('BEGIN; TABLE orders');
      const { detail } = must(await port.run(grantOf({ migrate: [ADDS] }), signal));
      assert.match(detail, /schema unchanged.*held a lock/s);
    });
  });

  test('P2: after a crash, the next daemon ends its session and says what it changed', async (t) => {
    const site = await databaseBench(t, server, SCHEMA);
    const grant = site.grantOf({ migrate: [] });
    must(await liveOf(site, grant).open());
    await new GrantStore(join(site.bench.root, 'migrations')).write(grant, { status: 'spent' });
    await inSession(must(await liveOf(site, grant).url()), async (survivor) => {
      await survivor.query(ADDS);
      await survivor.query('BEGIN; DROP TABLE orders');
      assert.match(JSON.stringify(await site.daemon().revoke(grant)), /interrupted.*changes: adds orders.coupon\./);
      await assert.rejects(survivor.query('COMMIT'));
    });
  });

  test('P2: a role that was opened for an unspent grant is locked, once the server answers', async (t) => {
    const site = await databaseBench(t, server, SCHEMA);
    const grant = site.grantOf({ migrate: [] });
    must(await liveOf(site, grant).open());
    await server.restart(async () => assert.equal((await site.port.revoke(grant)).kind, 'unknown'));
    assert.equal((await site.port.revoke(grant)).kind, 'absent');
    await assertLockedOut(site, grant);
  });
});
