import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { systemTimers } from '@idunn/kernel';
import { heldSite, SWAPPED, said, sql, WRITE } from './held.ts';
import type { TestPostgres } from './server.ts';
import { leaseMove, postgresSite } from './site.ts';

export function refusalTests(server: TestPostgres): void {
  test('an unfit URL is refused with its cause and without its password', async (t) => {
    await sql(server.superuserUrl, "CREATE ROLE weak LOGIN PASSWORD 'admin-password'; CREATE ROLE taken");
    for (const [url, stateId, expected] of [
      [server.url.replace('postgresql', 'mysql'), 'shop', /^postgres-unfit.*not a URL/],
      [server.url.replace('@', '2@'), 'shop', /^postgres-unfit.*authentication failed/],
      [`${server.url}2`, 'shop', /^postgres-unfit.*"idunn2" does not exist/],
      [server.url.replace('idunn', 'weak'), 'shop', /^postgres-unfit.*ALTER ROLE "weak" CREATEROLE CREATEDB/],
      [server.url.replace(/idunn$/, 'postgres'), 'shop', /^postgres-unfit.*may not keep a schema/],
      [server.url, 'idunn', /^postgres-unfit.*would create for the program/],
      [`${server.url}?sslmode=require`, 'shop', /does not support SSL/],
      [server.url, 'pg', /^postgres-unfit.*reserves names/],
      [server.url, 'taken', /^foreign-claim: The role taken/],
      [server.url, 'template0', /^foreign-claim: The database template0/],
    ] as const) {
      const { lease, state } = postgresSite(t, { url }, { state: { stateId } });
      const text = said(await lease.prepare(state));
      assert.match(text, expected);
      assert.doesNotMatch(text, /admin-password/);
    }
    const { lease, state } = postgresSite(t, server, { secrets: { timers: systemTimers } });
    assert.match(said(await lease.prepare(state)), /idunn postgres setup shop.*idunn secret set shop postgres/);
  });

  test('a server that reports version 13 is refused', async (t) => {
    const { lease, state } = postgresSite(t, server, {
      intercept: (session) => ({
        query: (text, values) => session.query(text.replace("current_setting('server_version_num')", '130020'), values),
      }),
    });
    assert.match(said(await lease.prepare(state)), /^postgres-unfit.*version 13 is too old/);
  });

  test('P4: a check refuses an owner that can log in, and tries a login, which a start does not repeat', async (t) => {
    const { lease, postgres, state } = postgresSite(t, server);
    must(await lease.prepare(state));
    await sql(server.url, `ALTER DATABASE "${state.stateId}" CONNECTION LIMIT 0`);
    must(await lease.prepare(state));
    assert.match(said(await postgres.check(state)), /^postgres-login-unfit.*too many connections/);
    must(await postgres.check(state, { triesLogin: false }));
    await sql(server.url, `ALTER ROLE "${state.stateId}" LOGIN`);
    assert.match(said(await postgres.check(state)), /^postgres-unfit.*NOLOGIN/);
  });

  test('a secret’s command runs once for many reads, again for a deployment, and may then fail', async (t) => {
    const { lease, postgres, state: plain } = postgresSite(t, server);
    const [url, runs] = [join(plain.root, 'url'), join(plain.root, 'runs')];
    writeFileSync(url, server.url);
    const command = ['/bin/sh', '-c', 'printf x >> "$0" && /bin/cat "$1" && /bin/rm "$1"', runs, url];
    const secret = { name: 'postgres', command, environment: {}, secrets: [], timeoutMs: 20_000 };
    const state = { ...plain, postgres: { id: 'db', variables: {}, secret } };
    for (const _ of [1, 2, 3]) assert.deepEqual(await lease.read(state), { kind: 'absent' });
    must(await postgres.check(state));
    assert.equal(readFileSync(runs, 'utf8'), 'xx');
  });
}

export function lossTests(server: TestPostgres): void {
  test('I15: a database that is elsewhere, older, dropped or replaced is gone, until it is given up', async (t) => {
    const secret = { url: server.url };
    const { lease, state } = await heldSite(t, secret);
    async function assertLacks(expected: RegExp): Promise<void> {
      const sight = await lease.look(state);
      assert.ok(sight.kind === 'seen');
      assert.match(sight.value.lacks.join(), expected);
      assert.match(said(await lease.prepare(state)), sight.value.lacks.length > 0 ? /^store-missing/ : /^ok/);
    }
    secret.url = server.url.replace(/idunn$/, 'postgres');
    await assertLacks(/is unknown there/);
    secret.url = server.url;
    await assertLacks(/^$/);
    const where = `WHERE state_id = '${state.stateId}'`;
    await sql(server.url, `UPDATE idunn.lease SET claim = claim || '{"highestEpoch": 0}' ${where}`);
    await assertLacks(/from before the last start/);
    await sql(server.superuserUrl, `DROP DATABASE "${state.stateId}" WITH (FORCE)`);
    await assertLacks(/was dropped/);
    must(await lease.lockOut(state, 'a', 20_000));
    await sql(server.url, `CREATE DATABASE "${state.stateId}" OWNER "${state.stateId}"`);
    await assertLacks(/was replaced/);
    await sql(server.url, `UPDATE idunn.lease SET identity = DEFAULT ${where}`);
    await assertLacks(/is another one/);
    must(await lease.mark(state, 'anew'));
    await assertLacks(/^$/);
  });
}

export function restartTests(server: TestPostgres): void {
  test('I10: while the server is down all is unknown, and afterwards one connection serves every read', async (t) => {
    const { lease, state, old } = await heldSite(t, server);
    const reads = () =>
      Promise.all([lease.read(state), lease.look(state), lease.readClaim(state), lease.writers(state)]);
    await server.restart(async () => {
      for (const { kind } of [...(await reads()), await lease.swap(state, leaseMove(1, 'a', 'b'))])
        assert.equal(kind, 'unknown');
      assert.match(said(await lease.lockOut(state, 'a', 0)), /^postgres-unavailable.*ECONNREFUSED/);
    });
    for (const { kind } of await reads()) assert.equal(kind, 'seen');
    assert.equal((await sql(server.superuserUrl, "SELECT FROM pg_stat_activity WHERE usename = 'idunn'")).length, 1);
    await sql(old.url, WRITE);
    assert.deepEqual(await lease.swap(state, leaseMove(1, 'a', 'b')), SWAPPED);
  });

  test('a database is in UTF-8 on a server without an encoding', async (t) => {
    await sql(server.superuserUrl, "UPDATE pg_database SET encoding = 0 WHERE datname = 'template1'");
    const { old } = await heldSite(t, server);
    assert.deepEqual(await old.query("SELECT length('ð')"), [{ length: 1 }]);
  });

  test('a standby is refused', async (t) => {
    const { lease, state } = postgresSite(t, server);
    await server.restart(async () => writeFileSync(join(server.directory, 'data/standby.signal'), ''));
    t.after(() => sql(server.superuserUrl, 'SELECT pg_promote()'));
    assert.match(said(await lease.prepare(state)), /^postgres-unfit.*standby/);
  });
}
