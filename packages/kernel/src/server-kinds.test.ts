import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DATABASE_KINDS, DATABASES, SERVER_KINDS, SERVERS } from './server-kinds.ts';
import { TOOL_NAMES, TOOL_PROGRAMS } from './tools.ts';

test('the last row that matches a server’s official image is its own, so a fork is told from its original', () => {
  const recognized = SERVER_KINDS.map((kind) => {
    const name = SERVERS[kind].image.replace(/^.*\//, '');
    return DATABASE_KINDS.findLast((one) => DATABASES[one].imageNames.test(name));
  });
  assert.deepEqual(recognized, SERVER_KINDS);
});

test('each server is either a tool with programs of its own, or the machine’s package', () => {
  const tools = TOOL_NAMES.filter((name) => name in SERVERS);
  assert.deepEqual(
    tools,
    SERVER_KINDS.filter((kind) => SERVERS[kind].packaged === null),
  );
  // A fork's row starts as a copy of its original's, and must not keep the original's programs.
  assert.equal(new Set(tools.map((name) => TOOL_PROGRAMS[name][0])).size, tools.length);
});

test('a binding without a version keeps the version of its files', () => {
  const versions = Object.fromEntries(SERVER_KINDS.map((kind) => [kind, SERVERS[kind].unnamedVersion]));
  assert.deepEqual(versions, { postgres: '17', mysql: '8.4', mariadb: null, redis: '8', valkey: '9' });
});
