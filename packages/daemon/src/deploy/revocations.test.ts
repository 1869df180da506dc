import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ReleaseRecord } from '@idunn/authority';
import { REVOCATIONS } from '@idunn/client';
import { digestBytes } from '@idunn/kernel';
import { revocationFiles } from './revocations.ts';

const RECORD: ReleaseRecord = {
  schema: 'idunn.release/v1',
  build: digestBytes('build'),
  state: 'revoked',
  sealedFor: 'web',
  actor: 'login:ada',
  tenant: 'local',
  at: { wallMs: 1, monotonicMs: 1, bootId: 'boot' },
  source: { commit: 'commit', tree: 'tree', recipe: digestBytes('recipe') },
};

test('I9: copies that cannot be read are logged, and keep no daemon from starting', async (t) => {
  const releases = mkdtempSync(join(tmpdir(), 'idunn-revoked-'));
  t.after(() => rmSync(releases, { recursive: true }));
  const directory = join(releases, REVOCATIONS);
  const warnings: string[] = [];
  const copies = revocationFiles(releases, (text) => warnings.push(text));

  await copies.keep(RECORD);
  writeFileSync(join(directory, 'torn.json'), '{');
  assert.deepEqual(await copies.list(), [RECORD]);
  await copies.forget(RECORD.build);
  assert.deepEqual(await copies.list(), []);
  assert.match(warnings.join(), /torn\.json cannot be read/);

  rmSync(directory, { recursive: true });
  writeFileSync(directory, '');
  assert.deepEqual(await copies.list(), []);
  assert.match(warnings.at(-1) ?? '', /\.revoked cannot be read.*ENOTDIR/);
});
