import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { BackupAnswer } from '@idunn/client';
import { ok } from '@idunn/kernel';
import { fetchFromAgent } from './from-agent.ts';

const BACKUP = { target: 'shop', file: '/b/shop.tar.gz', parts: [{ target: 'redis', file: '/b/r' }] } as BackupAnswer;

async function fetched(t: TestContext, breaksAt?: string) {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-fetch-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const removed: string[] = [];
  const agent = {
    async *read(target: string, file: string): AsyncGenerator<Uint8Array> {
      yield Buffer.from(file);
      if (target === breaksAt) throw new Error('the link broke');
    },
    remove: async (_target: string, file: string): Promise<void> => void removed.push(file),
  };
  const answer = await fetchFromAgent(agent, BACKUP, { machine: 'web2', directory }, t.signal);
  return { answer, removed, file: join(directory, 'shop.tar.gz') };
}

test('a download takes the backup off the agent, and has its snapshot beside it', async (t) => {
  const { answer, removed, file } = await fetched(t);
  assert.deepEqual(answer, ok({ ...BACKUP, file, parts: [{ target: 'redis', file: `${file}.redis` }] }));
  assert.deepEqual([readFileSync(file, 'utf8'), readFileSync(`${file}.redis`, 'utf8')], [BACKUP.file, '/b/r']);
  assert.deepEqual(removed, [BACKUP.file]);
});

test('a download that fails keeps the backup, and says where', async (t) => {
  const { answer, removed } = await fetched(t, 'redis');
  assert.match(answer.ok ? '' : answer.refusal.reason, /is \/b\/shop\.tar\.gz on web2.*the link broke/);
  assert.deepEqual(removed, []);
});
