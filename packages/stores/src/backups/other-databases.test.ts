import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LaunchValue, SecretGrant } from '@idunn/config';
import { ok } from '@idunn/kernel';
import type { SecretSources } from '@idunn/system';
import { otherDatabases } from './other-databases.ts';

const kindsOf = async (name: string, value: LaunchValue): Promise<string[]> =>
  (await otherDatabases({ environment: { [name]: value }, secrets: [] })).map(
    (note) => /names a (.*)database/.exec(note)?.[1]?.trim() ?? note,
  );

test('a database is known by its URL, its connection string or the name of its address', async () => {
  for (const [name, literal, ...kinds] of [
    ['DATABASE_URL', 'postgresql+psycopg://app@db/shop', 'PostgreSQL'],
    ['DATABASE_URL', 'mysql2://app@db/shop', 'MySQL'],
    ['SPRING_DATASOURCE_URL', 'jdbc:mariadb://db/shop', 'MySQL'],
    ['CELERY_BROKER', 'rediss://cache:6380/0', 'Redis'],
    ['ATLAS', 'mongodb+srv://cluster.example.org/shop', 'MongoDB'],
    ['ConnectionStrings__Main', 'Server=db;Database=shop', ''],
    ['STORE', 'app@tcp(db:3306)/shop', ''],
    ['PGHOST', 'db', 'PostgreSQL'],
    ['WORDPRESS_DB_HOST', 'db:3306', ''],
    ['DATABASE_URL', 'sqlite:///shop.db'],
    ['DATABASE_URL', 'file:./dev.db'],
    ['REDIS_URL', ''],
    ['DB_CONNECTION', 'mysql'],
    ['CACHE_STORE', 'redis'],
    ['SENTRY_DSN', 'https://key@sentry.example.org/1'],
    ['SMTP_HOST', 'mail'],
  ] as const) {
    assert.deepEqual(await kindsOf(name, { literal }), kinds, `${name}=${literal}`);
  }
});

test('the service’s own stores are not named', async () => {
  assert.deepEqual(await kindsOf('DATABASE_URL', { slot: 'state-url:db' }), []);
  assert.deepEqual(
    await kindsOf('JDBC', { parts: [{ literal: 'jdbc:postgresql://' }, { slot: 'state-host:db' }] }),
    [],
  );
});

test('a link to a database server is the own store only with that store’s password', async () => {
  const links = [{ name: 'db', port: 3_306, address: { host: '127.0.0.1', port: 1 }, server: 'mariadb' }];
  const host = { DB_HOST: { slot: 'dependency-host:db' } } as const;
  const login = { ...host, DB_PASSWORD: { slot: 'state-password:db' } } as const;
  assert.deepEqual(await otherDatabases({ environment: login, secrets: [], links }), []);
  assert.equal((await otherDatabases({ environment: host, secrets: [], links })).length, 1);
  assert.equal((await otherDatabases({ environment: login, secrets: [] })).length, 1);
});

test('F30: a secret is read, and no part of it is shown; without its value, its name counts', async () => {
  const secrets = ['QUEUE', 'MONGO_URI'].map((name): SecretGrant => ({ name, storedFor: 'shop', variables: [name] }));
  const read = async () => ok(Buffer.from('redis://:hunter2@cache\n'));
  const sources = { secretStore: { read } } as unknown as SecretSources;
  assert.deepEqual(await otherDatabases({ environment: {}, secrets: secrets.slice(0, 1) }, sources), [
    'QUEUE names a Redis database that Idunn does not back up',
  ]);
  assert.deepEqual(await otherDatabases({ environment: {}, secrets }), [
    'MONGO_URI names a MongoDB database that Idunn does not back up',
  ]);
});
