import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { inSession } from '@idunn/drivers';
import {
  LOCALHOST_CERTIFICATE,
  NO_PGBOUNCER,
  noPostgres,
  postgresSite,
  startPgBouncer,
  startPostgres,
} from '@idunn/drivers/testing';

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
