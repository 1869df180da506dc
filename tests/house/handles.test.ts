import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf } from './lib/repository.ts';

/** Pid, boot id and control group all lie in a handle's `identity`. `ports/handle.ts` passes questions on to it. */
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

/** The file of the questions, and the drivers that make identities of their own. */
const DRIVERS =
  'drivers/src/(?:runtime/(?:process|windows)|kubernetes/sets|build/bubblewrap)/|system/src/(?:helper|linux)/';
const MAY_OPEN = new RegExp(`^packages/(?:readiness/src/model/identity\\.ts|${DRIVERS}|simulator/)`);
const FIELD = '(?:kind|pid|startTime|bootId|controlGroup|pidNamespace)';
const OPENS = new RegExp(
  `\\bidentity(?:\\??\\.${FIELD}\\b|: \\{[^}]*\\b${FIELD}\\b)|\\b${FIELD}\\b[^{}]*\\} = [\\w.?]*\\bidentity;`,
);

const openingIdentities = ({ files }: Repository): readonly string[] =>
  [...files.values()]
    .filter(({ path, role }) => role === 'product' && path.startsWith('packages/') && !MAY_OPEN.test(path))
    .filter(({ code }) => OPENS.test(code))
    .map(({ path }) => path);

test('only its driver opens an identity; all others ask readiness/src/model/identity.ts', () => {
  assert.deepEqual(openingIdentities(readRepository()), []);
});

test('each way to open an identity is seen, and a question is not', () => {
  const path = 'packages/observer/src/one.ts';
  const found = (text: string) => openingIdentities(repositoryOf(new Map([[path, text]])));
  for (const text of ['a.identity?.pid;', 'const { bootId } = a.identity;', 'const { identity: { pid } } = a;']) {
    assert.deepEqual(found(text), [path]);
  }
  assert.deepEqual(found('const { pid } = mainProcess(a.identity);'), []);
});
