import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { seen } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { roleOf } from '../names.ts';
import type { Session } from '../port.ts';
import { assertLockedOut, heldSite, holder, ownerClaim, SWAPPED, said, service, sql, WRITE } from './held.ts';
import type { TestPostgres } from './server.ts';
import { leaseMove, postgresSite } from './site.ts';

export function swapTests(server: TestPostgres): void {
  test('P1, P2: a swap locks out every role but the successor’s, for good, and the lease file follows', async (t) => {
    const { lease, postgres, state, old, logIn } = await heldSite(t, server);
    must(await postgres.openMigration(state, 'g', 1));
    const [worker, migration] = [await logIn(holder('a')), await logIn({ kind: 'migration', grant: 'g' })];
    assert.deepEqual(await migration.query('SHOW lock_timeout'), [{ lock_timeout: '2s' }]);
    await old.query(`BEGIN; ${WRITE}`);
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), SWAPPED);
    for (const program of [old, worker, migration]) await assertLockedOut(program);
    assert.match(said(await postgres.urlOf(state, holder('a'))), /^lease-row-unexpected/);
    assert.equal((await lease.swap(state, leaseMove(2, 'b', 'a'))).kind, 'unknown');
    assert.deepEqual(await (await logIn(service('b'))).query('TABLE orders'), []);
    const { postgres: _, ...inFiles } = state;
    assert.deepEqual(await lease.read(inFiles), seen({ lease: must(await lease.prepare(state))['db'] }));
  });

  test('P2: an accepted earlier copy keeps its schema, and its holder is locked out', async (t) => {
    const { lease, state, old } = await heldSite(t, server);
    const { postgres: _, ...inFiles } = state;
    assert.deepEqual(await lease.swap(inFiles, leaseMove(1, 'a', 'b')), SWAPPED);
    const earlier = `state_schema = 'earlier', claim = claim || '{"highestEpoch": 0}'`;
    await sql(server.url, `UPDATE idunn.lease SET ${earlier} WHERE state_id = '${state.stateId}'`);
    must(await lease.mark(state, 'anew'));
    await assertLockedOut(old);
    assert.partialDeepStrictEqual(must(await lease.prepare(state))['db'], { activation: null, stateSchema: 'earlier' });
  });

  test('P2: with overlap a service writes until its lock-out, and a late opening fails', async (t) => {
    const { lease, state, old, logIn } = await heldSite(t, server);
    assert.match(said(await lease.openRole(state, 'b', 0)), /^lease-row-unexpected/);
    for (const _ of [1, 2]) must(await lease.openRole(state, 'b', 1));
    const [worker, next] = [await logIn(holder('a')), await logIn(service('b'))];
    assert.deepEqual(await lease.swap(state, { ...leaseMove(1, 'a', 'b'), overlap: true }), SWAPPED);
    await assertLockedOut(worker);
    await old.query(WRITE);
    assert.deepEqual(await lease.writers(state), seen(['a', 'b']));
    for (const activation of ['a', 'never-opened']) {
      must(await lease.lockOut(state, activation, 20_000));
      assert.match(said(await lease.openRole(state, activation, 2)), /^activation-spent/);
    }
    await assertLockedOut(old);
    await next.query(WRITE);
    assert.deepEqual(await lease.writers(state), seen(['b']));
  });

  test('P1: after a crash in a swap, no row without a holder is read while a session lives', async (t) => {
    let crashes = false;
    const intercept = (session: Session): Session => ({
      query: (text, values) =>
        crashes && text.includes('pg_locks') ? Promise.reject(new Error('crash')) : session.query(text, values),
    });
    const { lease, postgres, state, old, logIn } = await heldSite(t, server, { intercept });
    async function crashIn(move: ReturnType<typeof leaseMove>): Promise<void> {
      crashes = true;
      await assert.rejects(lease.swap(state, move), /crash/);
      crashes = false;
    }
    await crashIn(leaseMove(1, 'a', null));
    await old.query(WRITE);
    assert.deepEqual(await lease.writers(state), seen(['a']));
    assert.match(JSON.stringify(await lease.read(state)), /"epoch":2,"activation":null/);
    await assertLockedOut(old);
    must(await postgres.openMigration(state, 'g', 2));
    const migration = await logIn({ kind: 'migration', grant: 'g' });
    await crashIn(leaseMove(2, null, 'b'));
    assert.deepEqual(await lease.swap(state, leaseMove(2, null, 'b')), SWAPPED);
    await assertLockedOut(migration);
  });
}

/** The server must allow prepared transactions. */
export function roleTests(server: TestPostgres): void {
  test('a role can neither undo nor block its fence, and what it owned outlives it', async (t) => {
    const { lease, state, old, logIn } = await heldSite(t, server);
    const [role, owner] = [`"${roleOf(state, 'a')}"`, `"${state.stateId}"`];
    for (const text of [
      'CREATE ROLE spare LOGIN',
      `ALTER ROLE ${owner} LOGIN`,
      `ALTER ROLE ${role} LOGIN`,
      `GRANT ${owner} TO pg_monitor`,
      'SET ROLE idunn',
    ]) {
      await assert.rejects(old.query(text), { code: '42501' }, text);
    }
    await assert.rejects(sql(old.url.replace(/[^/]+$/, 'idunn'), 'DELETE FROM idunn.lease'), { code: '42501' });
    await old.query(`GRANT CONNECT ON DATABASE ${owner} TO PUBLIC, ${role}; SET ROLE NONE; CREATE TABLE own ()`);
    await old.query(`BEGIN; ALTER ROLE ${role} PASSWORD 'another'`);
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), SWAPPED);
    await assertLockedOut(old);
    const connects = `SELECT has_database_privilege(to_regrole('${role}'), '${state.stateId}', 'CONNECT') AS may`;
    must(await lease.sync(state));
    assert.deepEqual(await sql(server.url, connects), [{ may: false }]);
    assert.deepEqual(await lease.swap(state, leaseMove(2, 'b', 'c')), SWAPPED);
    must(await lease.sync(state));
    assert.deepEqual(await sql(server.url, connects), [{ may: null }]);
    await (await logIn(service('c'))).query('DROP TABLE own');
  });

  test('P1: nothing is granted over a prepared transaction, or over the session of a dropped role', async (t) => {
    let nowMs = 0;
    const { lease, state, old, logIn } = await heldSite(t, server, { clock: { monotonicMs: () => (nowMs += 500) } });
    await old.query(`BEGIN; ${WRITE}; PREPARE TRANSACTION 'pay'`);
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), { kind: 'busy', store: 'db' });
    assert.equal((await lease.read(state)).kind, 'unknown');
    assert.match(said(await lease.lockOut(state, 'a', 0)), /^fence-not-proven.*ROLLBACK PREPARED 'pay'/);
    await sql(server.superuserUrl.replace(/[^/]+$/, state.stateId), "ROLLBACK PREPARED 'pay'");
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), SWAPPED);
    await logIn(service('b'));
    await sql(server.superuserUrl, `DROP ROLE "${roleOf(state, 'b')}"`);
    assert.match(said(await lease.lockOut(state, 'b', 0)), /^fence-not-proven: The session/);
  });

  test('a reader reads new tables too and cannot write, and a removal leaves nothing', async (t) => {
    const { lease, postgres, state, old, logIn } = await heldSite(t, server);
    await logIn({ kind: 'reader' });
    await old.query('CREATE SCHEMA "Later"; CREATE TABLE "Later"."Items" ()');
    const reader = await logIn({ kind: 'reader' });
    await reader.query('TABLE orders; TABLE "Later"."Items"; SET default_transaction_read_only = off');
    await assert.rejects(reader.query(WRITE), { code: '42501' });
    for (const _ of [1, 2]) must(await postgres.drop(state));
    assert.deepEqual(await sql(server.url, `SELECT FROM pg_roles WHERE rolname ^@ '${state.stateId}'`), []);
    assert.deepEqual(await lease.read(state), { kind: 'absent' });
  });
}

export function fleetTests(server: TestPostgres): void {
  test('I1: a takeover locks the other fleet out even with overlap, and that fleet can do no harm', async (t) => {
    const { lease, postgres, state, old } = await heldSite(t, server);
    const g = postgresSite(t, server, { fleet: 'g', state: { stateId: state.stateId } });
    must(await g.lease.prepare(g.state));
    assert.match(said(await g.lease.writeClaim(g.state, ownerClaim(state, 'g', 2), null)), /^foreign-claim.*f\/shop/);
    must(await g.lease.writeClaim(g.state, ownerClaim(state, 'g', 2), ownerClaim(state, 'f', 1)));
    assert.deepEqual(await g.lease.swap(g.state, { ...leaseMove(1, 'a', 'b'), overlap: true }), SWAPPED);
    await assertLockedOut(old);
    assert.deepEqual(await lease.readClaim(state), seen(ownerClaim(state, 'g', 2)));
    assert.deepEqual(await lease.writers(state), seen([]));
    const tries = [lease.openRole(state, 'c', 2), lease.lockOut(state, 'b', 0), postgres.drop(state)];
    for (const outcome of await Promise.all(tries)) assert.match(said(outcome), /^foreign-claim/);
    must(await lease.lockOut(state, 'a', 20_000));
    await sql(must(await g.postgres.urlOf(g.state, service('b'))), WRITE);
  });

  test('another machine adopts the database with its data, and locks the first machine out', async (t) => {
    const first = await heldSite(t, server);
    const { lease, postgres, state } = postgresSite(t, server, { state: { stateId: first.state.stateId } });
    assert.equal(must(await lease.adopt(state, 0))['db']?.epoch, 2);
    await assertLockedOut(first.old);
    assert.deepEqual(await lease.swap(state, leaseMove(2, null, 'b')), SWAPPED);
    await sql(must(await postgres.urlOf(state, service('b'))), WRITE);
  });

  test('R2: after a later home has adopted the database, an earlier one changes nothing', async (t) => {
    const old = await heldSite(t, server);
    const { lease, postgres, state } = postgresSite(t, server, { state: { stateId: old.state.stateId } });
    await sql(server.url, 'ALTER TABLE idunn.lease DROP stamp');
    const epoch = must(await lease.adopt(state, 3_000_000))['db']?.epoch ?? 0;
    await assertLockedOut(old.old);

    // The row names nobody now, which is the best moment for the old home.
    const claim = { schema: 'idunn.owner-claim/v1', fleet: 'f', target: 'shop', stateId: state.stateId } as const;
    const attempts = [
      await old.lease.prepare(old.state),
      await old.lease.writeClaim(old.state, { ...claim, highestEpoch: epoch + 1 }, null),
      await old.lease.openRole(old.state, 'late', epoch),
      await old.lease.mark(old.state, 'accept'),
      await old.lease.adopt(old.state, 2_000_000),
      await old.postgres.openMigration(old.state, 'grant', epoch),
      await old.postgres.drop(old.state),
    ];
    assert.deepEqual(new Set(attempts.map((one) => one.ok || one.refusal.code)), new Set(['foreign-claim']));
    assert.equal((await old.lease.swap(old.state, leaseMove(epoch, null, 'late'))).kind, 'unknown');

    assert.deepEqual(await lease.swap(state, leaseMove(epoch, null, 'b')), SWAPPED);
    assert.deepEqual(await old.lease.writers(old.state), { kind: 'seen', value: [] });
    must(await old.lease.lockOut(old.state, 'b', 1_000));
    await sql(must(await postgres.urlOf(state, service('b'))), WRITE);
    assert.equal(must(await old.lease.adopt(old.state, 4_000_000))['db']?.epoch, 4_000_000);
  });

  test('I15: a home that does not find the database creates none', async (t) => {
    const { lease, state } = postgresSite(t, server);
    for (const found of [await lease.adopt(state, 2_000_000), await lease.prepare(state)]) {
      assert.equal(found.ok || found.refusal.code, 'store-missing');
    }
  });

  test('I15: a home adopts a server that went back behind its last start only once that is accepted', async (t) => {
    const { lease, state } = await heldSite(t, server);
    const earlier = `claim = claim || '{"highestEpoch": 0}'`;
    await sql(server.url, `UPDATE idunn.lease SET ${earlier} WHERE state_id = '${state.stateId}'`);
    for (const least of [2_000_000, 3_000_000]) {
      assert.match(said(await lease.adopt(state, least)), /^store-missing.*before the last start.*--new-state/);
    }
    must(await lease.mark(state, 'anew'));
    assert.equal(must(await lease.adopt(state, 3_000_000))['db']?.epoch, 3_000_000);
  });

  test('I10: a home with an unreadable marker adopts the server only once the file is deleted', async (t) => {
    const { lease, state } = await heldSite(t, server);
    const marker = join(state.root, `${OWN_FILES}postgres.json`);
    await writeFile(marker, '{');
    assert.match(said(await lease.adopt(state, 2_000_000)), /^store-unusable.*postgres\.json.*delete the file/);
    await rm(marker);
    assert.equal(must(await lease.adopt(state, 2_000_000))['db']?.epoch, 2_000_000);
  });

  test('a former home adopts again from a later one that never started', async (t) => {
    const first = await heldSite(t, server);
    const { lease, state } = postgresSite(t, server, { state: { stateId: first.state.stateId } });
    must(await lease.adopt(state, 2_000_000));
    must(await first.lease.adopt(first.state, 3_000_000));
  });

  test('a region refuses a server on loopback', async (t) => {
    const { postgres, state } = postgresSite(t, server, { store: { inRegion: true } });
    const checked = await postgres.check(state);
    assert.match(checked.ok ? '' : checked.refusal.remedy, /every machine of the region reaches/);
  });

  test('I1: a service that gains a database keeps its holder and its epoch', async (t) => {
    const { lease, state } = postgresSite(t, server, { state: { stores: [{ id: 'up', kind: 'files', path: 'up' }] } });
    const { postgres: _, ...before } = state;
    must(await lease.prepare(before));
    await lease.swap(before, leaseMove(0, null, 'a'));
    must(await lease.prepare(state));
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), SWAPPED);
    assert.deepEqual(await lease.swap(before, leaseMove(2, 'b', 'c')), SWAPPED);
    assert.equal(must(await lease.prepare(state))['db']?.activation, 'c');
  });
}
