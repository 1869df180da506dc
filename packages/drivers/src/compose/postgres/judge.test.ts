import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeChange, type VersionedService } from './judge.ts';

const server = (major: number, directory = 'volumes/db', isAnonymous = false): VersionedService => ({
  major,
  directory,
  mount: directory,
  mountTarget: '/var/lib/postgresql',
  isAnonymous,
  options: [],
});

const CASES: readonly (readonly [string, VersionedService | null, VersionedService, string])[] = [
  ['the same version', server(15), server(15), 'stays'],
  ['the same version in an empty directory', server(15), server(15, 'volumes/db/new'), 'compose-drops-data'],
  ['a newer version', server(15), server(17), 'upgraded'],
  ['an older version', server(15), server(14), 'migration-rehearsal-failed'],
  ['a newer version while none runs', null, server(17), 'migration-unsupported'],
  ['a live version that cannot read them either', server(16), server(17), 'migration-unsupported'],
  ['a version that leaves the named volume', server(15), server(18, 'volumes/x', true), 'compose-drops-data'],
  ['two anonymous volumes', server(15, 'volumes/db', true), server(18, 'volumes/x', true), 'upgraded'],
];

for (const [name, old, next, expected] of CASES) {
  test(`the files of PostgreSQL 15, and ${name}: ${expected}`, () => {
    const judged = judgeChange({ target: 'shop', service: 'db', files: server(15), old, next });
    if (judged.ok) assert.equal(judged.value === null ? 'stays' : 'upgraded', expected);
    else assert.equal(judged.refusal.code, expected);
  });
}
