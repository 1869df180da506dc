import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createStops } from '@idunn/authority';
import { absent } from '@idunn/kernel';
import { pino } from 'pino';
import { EventLog } from '../access/api/event-log.ts';
import { apiServer } from '../access/api/server.ts';
import { FakeEngine, fakeParts } from '../testing/fake-deps.ts';
import { stopChanger } from './stops.ts';

async function fixture(t: TestContext) {
  const state = await mkdtemp(join(tmpdir(), 'idunn-stops-'));
  t.after(() => rm(state, { recursive: true }));
  const uid = process.geteuid?.() ?? 0;
  let count = 0;
  const clock = { wallMs: () => ++count * 1_000 };
  const changeStop = stopChanger({ state, uid, clock, ids: { fresh: (prefix) => `${prefix}-${++count}` } });
  const parts = { ...fakeParts(new FakeEngine()), changeStop, requester: async () => 'login:ada' };
  const server = apiServer(parts, new EventLog('life-1'), pino({ level: 'silent' }));
  const post = async (more: object) => {
    const payload = { kind: 'freeze', target: 'ghostlight', ...more };
    const answer = await server.inject({ method: 'POST', url: '/v1/stops', payload });
    return answer.json<{ since?: string; refusal?: { code: string; reason: string } }>();
  };
  const stops = createStops({ state, uid, uidOf: async () => absent });
  const standing = async (): Promise<string> => {
    const freeze = await stops.read('ghostlight', null);
    return freeze.kind === 'seen' ? `${freeze.value.by}: ${freeze.value.reason}` : freeze.kind;
  };
  return { post, standing, changeStop, file: join(state, 'freezes/ghostlight.json') };
}

test('a freeze through the API is the record that the engine reads, and a double request writes it once', async (t) => {
  const { post, standing, file } = await fixture(t);
  const engage = { state: 'engaged', reason: 'release day', since: null };
  const [first, second] = await Promise.all([post(engage), post(engage)]);
  assert.deepEqual(second, first);
  assert.match(await readFile(file, 'utf8'), /"sequence":1\b/);
  assert.equal(await standing(), 'login:ada: release day');
  await post({ state: 'clear', since: first.since });
  assert.equal(await standing(), 'absent');
  await post({ ...engage, target: null, reason: 'moving house' });
  assert.equal(await standing(), 'login:ada: moving house');
});

test('a freeze that the caller has not seen is not cleared, and an unreadable one is replaced', async (t) => {
  const { post, standing, changeStop, file } = await fixture(t);
  const seen = await post({ state: 'engaged', reason: 'release day' });
  await changeStop({ kind: 'freeze', target: 'ghostlight', state: 'engaged', reason: 'the disk' }, 'login:ben');
  const { refusal } = await post({ state: 'clear', since: seen.since });
  assert.match(refusal?.reason ?? '', /^login:ben engaged this freeze at .*: the disk$/);
  assert.equal(await standing(), 'login:ben: the disk');
  await writeFile(file, '');
  assert.equal(await standing(), 'unknown');
  await post({ state: 'clear', since: null });
  assert.equal(await standing(), 'absent');
});

test('no stop is engaged without a reason, or on a target that there is not', async (t) => {
  const { post } = await fixture(t);
  assert.equal((await post({ state: 'engaged' })).refusal?.code, 'request-invalid');
  assert.equal((await post({ state: 'engaged', reason: 'x', target: 'nobody' })).refusal?.code, 'target-unknown');
});

test('the event log gives the progress of one transaction to a reader who comes late', () => {
  const log = new EventLog('life-1');
  const line = { at: 'now', target: 't', transaction: 'x', event: 'progress', step: 'build', text: 'one' } as const;
  log.append(line);
  log.append({ ...line, transaction: 'y' });
  log.append({ at: 'now', target: 't', transaction: 'x', event: 'queued', ahead: 1 });
  assert.deepEqual(log.progressOf('x'), [line]);
});
