import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { LOCALHOST_CERTIFICATE } from '@idunn/drivers/testing';
import { inSession } from '@idunn/stores';
import { NO_PGBOUNCER, noPostgres, postgresSite, sqlAt, startPgBouncer, startPostgres } from '@idunn/stores/testing';

test('only a pooler that logs in as the role itself is accepted', { skip: noPostgres() || NO_PGBOUNCER }, async (t) => {
  await using server = await startPostgres();
  for (const [logins, expected] of [
    ['auth-query', /"ok":true/],
    ['fixed-user', /postgres-login-unfit.*became postgres as postgres/],
    ['user-list', /postgres-login-unfit.*cannot log in/],
  ] as const) {
    await using pooler = await startPgBouncer(server, logins);
    const { lease, state } = postgresSite(t, server, { store: { pooler: pooler.address } });
    for (const _ of [1, 2]) assert.match(JSON.stringify(await lease.prepare(state)), expected);
  }
});

test('a pooler at Idunn’s own URL is refused', { skip: noPostgres() || NO_PGBOUNCER }, async (t) => {
  await using server = await startPostgres();
  await using pooler = await startPgBouncer(server);
  const { postgres, state } = postgresSite(t, { url: server.url.replace(/(?<=@)[^/]+/, pooler.address) });
  assert.match(JSON.stringify(await postgres.check(state)), /postgres-unfit.*transaction mode.*direct URL/);
});

test('no statement holds a password, unless the server refuses hashes', { skip: noPostgres() }, async (t) => {
  await using server = await startPostgres();
  const texts: string[] = [];
  const { lease, postgres, state } = postgresSite(t, server, {
    intercept: (session) => ({
      query(text, values) {
        texts.push(text);
        return session.query(text, values);
      },
    }),
  });
  must(await lease.prepare(state));
  const isSent = async (activation: string): Promise<boolean> => {
    must(await lease.openRole(state, activation, 0));
    const logins = [{ kind: 'service', activation }, { kind: 'reader' }] as const;
    const urls = await Promise.all(logins.map(async (login) => must(await postgres.urlOf(state, login))));
    for (const url of urls) await sqlAt(url, 'SELECT 1');
    return urls.some((url) => texts.join().includes(new URL(url).password));
  };
  assert.equal(await isSent('a'), false);
  await sqlAt(server.superuserUrl, "ALTER ROLE idunn SET neon.forward_ddl = 'on'");
  await server.restart();
  assert.equal(await isSent('b'), true);

  await t.test('a server that lists a writer as the reader does not learn its password', async () => {
    const writer = new URL(must(await postgres.urlOf(state, { kind: 'service', activation: 'a' })));
    await sqlAt(server.url, "UPDATE idunn.role SET kind = CASE activation WHEN 'a' THEN 'reader' ELSE 'trial' END");
    const reader = new URL(must(await postgres.urlOf(state, { kind: 'reader' })));
    assert.deepEqual([reader.username, reader.password === writer.password], [writer.username, false]);
  });
});

test('sslmode and channel_binding mean what they mean to libpq', { skip: noPostgres() }, async () => {
  const files = {
    'server.crt': readFileSync(LOCALHOST_CERTIFICATE, 'utf8'),
    'server.key': readFileSync(LOCALHOST_CERTIFICATE.replace('.cert.', '.key.'), 'utf8'),
    'pg_hba.conf': 'hostssl template1 all 127.0.0.0/8 password\nhost idunn,postgres all 127.0.0.0/8 scram-sha-256\n',
  };
  await using server = await startPostgres({ files, settings: { ssl: 'on', listen_addresses: '127.0.0.1,127.0.0.2' } });
  const root = `sslrootcert=${encodeURIComponent(LOCALHOST_CERTIFICATE)}`;
  for (const [parameters, expected] of [
    ['', /"ssl":true/],
    ['sslmode=disable', /"ssl":false/],
    ['sslmode=allow', /"ssl":false/],
    ['sslmode=allow&dbname=template1', /"ssl":true/],
    ['sslmode=require&channel_binding=require', /"ssl":true/],
    ['sslmode=disable&channel_binding=require', /requires channel binding/],
    ['dbname=template1&channel_binding=require', /requires channel binding/],
    ['sslmode=verify-full', /self-signed/],
    ['sslrootcert=system', /self-signed/],
    [`sslmode=verify-full&${root}&host=localhost`, /"ssl":true/],
    [`sslmode=verify-full&${root}&host=127.0.0.2`, /does not match/],
    [`sslmode=verify-ca&${root}&host=127.0.0.2`, /"ssl":true/],
    ['sslmode=required', /sslmode must be/],
  ] as const) {
    const text = 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
    const answer = inSession(`${server.url}?${parameters}`, (session) => session.query(text));
    assert.match(await answer.then(JSON.stringify, String), expected, parameters);
  }
});
