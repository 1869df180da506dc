import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { EngineEvent } from '@idunn/authority';
import { DeploymentLogs } from './deployment-logs.ts';

test('the last lines of the last deployments outlive the daemon, but not the service', async (t) => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'idunn-logs-'));
  t.after(() => directory.remove());
  const logs = new DeploymentLogs(directory.path, assert.ifError);
  const deploy = (transaction: string, lines: number): void => {
    const about = { at: '', target: 'notes', transaction };
    for (let line = 1; line <= lines; line++) logs.hear({ ...about, event: 'progress', step: 'a', text: `${line}` });
    logs.hear({ ...about, event: 'outcome' } as EngineEvent);
  };
  deploy('long', 1_200);
  for (let count = 0; count < 60; count++) deploy(`restart-${count}`, 0);
  const kept = new DeploymentLogs(directory.path, assert.ifError).read('notes', 'long');
  assert.partialDeepStrictEqual([kept.length, kept.at(-1)], [1_000, { text: '1200' }]);
  for (let count = 0; count < 60; count++) deploy(`short-${count}`, 1);
  assert.equal((await readdir(join(directory.path, 'notes'))).length, 50);
  await logs.remove('notes');
  assert.deepEqual(await readdir(directory.path), []);
});

test('reports are kept as long as logs, and push none of them out', async (t) => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'idunn-logs-'));
  t.after(() => directory.remove());
  const logs = new DeploymentLogs(directory.path, assert.ifError);
  const report = { summary: 'tried', verdict: 'passed', findings: [], pages: [], counts: [] } as const;
  logs.hear({ at: '', target: 'notes', transaction: 'first', event: 'progress', step: 'a', text: 'b' });
  logs.hear({ at: '', target: 'notes', transaction: 'first', event: 'outcome' } as EngineEvent);
  for (let count = 0; count < 60; count++) logs.keepReport('notes', `tx-${count}`, report);
  assert.equal((await readdir(join(directory.path, 'notes'))).length, 51);
  assert.equal(logs.read('notes', 'first').length, 1);
  assert.deepEqual(logs.reportOf({ target: 'notes', id: 'tx-59' }), { report });
  assert.deepEqual(logs.reportOf({ target: 'notes', id: 'first' }), {});
});
