import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Answer, upload } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pino } from 'pino';
import { FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { EventLog } from './event-log.ts';
import { apiServer } from './server.ts';
import { type Upload, uploadRoute } from './upload.ts';

const CHUNK = randomBytes(65_536);
const CHUNKS = 64;

async function taking(t: TestContext, take: (upload: Upload) => Promise<Outcome<unknown>>) {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-upload-'));
  const server = apiServer(fakeParts(new FakeEngine()), new EventLog('life-1'), pino({ level: 'silent' }));
  uploadRoute(server, { path: '/v1/things/:name', limitBytes: CHUNKS * CHUNK.length }, take);
  const socket = join(directory, 'operator.sock');
  await server.listen({ path: socket });
  t.after(async () => {
    await server.close();
    await rm(directory, { recursive: true });
  });
  return (bytes: AsyncIterable<Buffer>) => upload(socket, '/v1/things/one?of=two', bytes);
}

async function* chunks(count: number, ended = (): unknown => null): AsyncGenerator<Buffer> {
  try {
    for (let sent = 0; sent < count; sent++) yield CHUNK;
  } finally {
    ended();
  }
}

async function digestOf(bytes: AsyncIterable<Buffer>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of bytes) hash.update(chunk);
  return hash.digest('hex');
}

const code = (answer: Answer<unknown>): string => (answer.ok ? 'answered' : answer.refusal.code);

test('bytes up to the limit arrive exactly, and one more chunk is refused', async (t) => {
  const send = await taking(t, async ({ request, bytes }) =>
    ok({ ...request.params, ...request.query, digest: await digestOf(bytes) }),
  );
  for (const count of [0, 1, CHUNKS]) {
    assert.deepEqual(await send(chunks(count)), ok({ name: 'one', of: 'two', digest: await digestOf(chunks(count)) }));
  }
  assert.equal(code(await send(chunks(CHUNKS + 1))), 'upload-too-large');
  assert.equal(code(await send(chunks(Number.POSITIVE_INFINITY))), 'upload-too-large');
});

test('a refusal before the first byte reaches the sender, which then reads no further', async (t) => {
  const send = await taking(t, async () => refused(refusal('target-unknown', 'not here')));
  const ended = Promise.withResolvers<void>();
  assert.equal(code(await send(chunks(Number.POSITIVE_INFINITY, ended.resolve))), 'target-unknown');
  await ended.promise;
});

test('a source that fails is never taken for a shorter upload', async (t) => {
  const begun = Promise.withResolvers<void>();
  const seen = Promise.withResolvers<unknown>();
  const send = await taking(t, async ({ bytes, signal }) => {
    begun.resolve();
    seen.resolve(await digestOf(bytes).catch(() => ({ aborted: signal.aborted })));
    return ok({});
  });
  async function* failing(): AsyncGenerator<Buffer> {
    yield CHUNK;
    await begun.promise;
    throw new Error('the disk is gone');
  }
  const answer = await send(failing());
  assert.equal(code(answer), 'upload-incomplete');
  assert.match(JSON.stringify(answer), /the disk is gone/);
  assert.deepEqual(await seen.promise, { aborted: true });
});
