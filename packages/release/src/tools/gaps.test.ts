import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SERVERS } from '@idunn/kernel';
import { gapsOf } from './gaps.ts';

test('the default databases and Valkey lack nothing on either CPU', () => {
  for (const name of ['postgres', 'mysql', 'valkey'] as const)
    for (const arch of ['x64', 'arm64']) assert.deepEqual(gapsOf(name, `${SERVERS[name].version}.0`, arch), []);
});

test('an older PostgreSQL goes without PostGIS only on Arm, and MySQL 8 gets a warning', () => {
  assert.equal(gapsOf('postgres', '17.10', 'arm64')[0]?.lacks, 'postgis');
  assert.deepEqual(gapsOf('postgres', '17.10', 'x64'), []);
  assert.match(gapsOf('mysql', '8.4.2', 'x64')[0]?.warning ?? '', /no more fixes/);
});

test('Redis gets a warning from version 8, whose official image has modules', () => {
  assert.deepEqual(gapsOf('redis', '7.4.2'), []);
  for (const version of ['8.0.0', '10.1.0'])
    assert.match(gapsOf('redis', version)[0]?.warning ?? '', /no JSON, search/);
});
