import assert from 'node:assert/strict';
import { test } from 'node:test';
import { databaseSettings } from './database-settings.ts';

test('the version is the image’s, and the login is the container’s', () => {
  const container = { Env: ['MARIADB_VERSION=11', 'MYSQL_USER=wiki', 'MYSQL_PASSWORD=a=b', 'MYSQL_ROOT_PASSWORD=c'] };
  const settings = databaseSettings('mariadb', container, { Env: ['MARIADB_VERSION=1:11.4.2+maria~ubu2404'] });
  assert.deepEqual(settings, { version: '11.4.2', port: 3306, user: 'wiki', database: null, password: 'a=b' });
});

test('a value in a file or in a shell’s script is not guessed', () => {
  const postgres = databaseSettings('postgres', { Env: ['POSTGRES_USER_FILE=/u'], Cmd: ['-c', 'port=5433'] }, {});
  assert.deepEqual(postgres, { version: null, port: 5433, user: null, database: null, password: null });
  const redis = databaseSettings('redis', { Cmd: ['sh', '-c', 'redis-server --port $P --requirepass $W'] }, {});
  assert.deepEqual([redis.port, redis.password], [null, null]);
});
