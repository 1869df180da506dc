import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { authorityFileOf, checkAddresses, loginsForPods } from './logins.ts';

async function verdictOn(server: string, pooler?: string): Promise<string> {
  const logins = loginsForPods({
    urlOf: async (_state, { kind }) => ok(`postgresql://ada:hunter2@${(kind === 'service' && pooler) || server}`),
  });
  const checked = await checkAddresses(logins, { postgres: { pooler } } as StateContract);
  return checked.ok ? 'reachable' : JSON.stringify(checked.refusal);
}

test('a server or a pooler that only this machine reaches is refused, without its password', async () => {
  for (const server of ['127.0.0.1', '[::1]:5432', 'localhost', 'localhost/shop?host=%2Frun%2Fpostgresql']) {
    const verdict = await verdictOn(server, 'pool.example.org:6432');
    assert.match(verdict, /postgres-local-only.*listen_addresses/);
    assert.doesNotMatch(verdict, /hunter2/);
  }
  assert.match(await verdictOn('db.example.org', '127.0.0.1:6432'), /state\.postgres\.pooler/);
  assert.equal(await verdictOn('db.example.org'), 'reachable');
});

test('only a file is copied as the server’s authority', () => {
  const files = ['', '?sslrootcert=system', '?sslrootcert=%2Fetc%2Fdb.crt'].map((query) =>
    authorityFileOf({ url: `postgresql://ada@db.example.org/shop${query}` }),
  );
  assert.deepEqual(files, [null, null, '/etc/db.crt']);
});
