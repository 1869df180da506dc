import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileSystemLayer } from 'typescript/fs';
import { API } from 'typescript/sync';
import { ROOT } from './lib/repository.ts';

/** What is cut from a file of schemas, and the error that the compiler owes for it. */
const CUTS: readonly (readonly [file: string, cut: string, error: RegExp])[] = [
  ['rollout.ts', "'promoted', ", /'Omit<TargetView, "pods">' does not satisfy/],
  ['history.ts', 'tenant: z.string(),', /^Type '"\.tenant"' does not satisfy/],
  ['plan.ts', 'notAfter: z.string(),', /^Type '"\.source\.authorization\.notAfter"' does not satisfy/],
  ['event.ts', ', ahead: z.int()', /^Type '"\.ahead"' does not satisfy/],
];

test('a schema that lacks a value or a field which the daemon sends does not compile', (t) => {
  const texts = new Map(
    CUTS.map(([file, cut]) => {
      const path = join(ROOT, 'packages/schemas/src', file);
      return [path, readFileSync(path, 'utf8').replace(cut, '')];
    }),
  );
  const views = join(ROOT, 'packages/daemon/src/access/api/views.ts');
  const config = join(ROOT, 'tsconfig.json');
  texts.set(config, JSON.stringify({ extends: './tsconfig.tests.json', include: [views] }));
  const api = new API({ cwd: ROOT });
  t.after(() => api.close());
  const fileSystem = createFileSystemLayer([...texts]);
  const project = api.createSnapshot({ openProjects: [config], fileSystem }).getConfiguredProject(config);
  const errors = project?.program.getSemanticDiagnostics(views).map(({ text }) => text) ?? [];
  assert.deepEqual(
    CUTS.filter(([, , owed]) => !errors.some((text) => owed.test(text))),
    [],
    errors.join('\n'),
  );
});
