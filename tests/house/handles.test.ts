import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf } from './lib/repository.ts';

/** Pid, boot id and control group all lie in a handle's `identity`. `ports/handle.ts` answers questions about it. */
const opening = ({ files }: Repository): readonly string[] =>
  [...files.values()]
    .filter(({ path, role }) => role === 'product' && /^packages\/authority\/src\/(?:decisions|engine)\//.test(path))
    .filter(({ code }) => /\b(?:identity|driver)\b/.test(code))
    .map(({ path }) => path);

test('decisions and the engine pass handles on unopened', () => {
  assert.deepEqual(opening(readRepository()), []);
});

test('each way to open a handle is seen', () => {
  const path = 'packages/authority/src/decisions/one.ts';
  for (const text of ['handle.identity.pid;', 'const { identity } = handle;', "handle.driver === 'process';"]) {
    assert.deepEqual(opening(repositoryOf(new Map([[path, text]]))), [path]);
  }
});
