import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proposedName, titleOf } from './names.ts';

test('a template’s file name becomes a title', () => {
  assert.equal(titleOf({ name: 'uptime-kuma', description: 'Watches your uptime.' }), 'Uptime Kuma');
  assert.equal(titleOf({ name: 'nocodb-with-mysql', description: 'NocoDB has tables.' }), 'NocoDB with MySQL');
});

test('the proposed name is short, valid and free', () => {
  const apps = ['wordpress-with-mariadb', 'denoKV', 'wiki.js', `${'a'.repeat(27)}-b`];
  assert.deepEqual(
    apps.map((app) => proposedName(app, [])),
    ['wordpress', 'denokv', 'wiki-js', 'a'.repeat(27)],
  );
  assert.equal(proposedName('ghost', ['ghost', 'ghost-2']), 'ghost-3');
});
