import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '@idunn/client';
import { systemTimers } from '@idunn/kernel';
import { until } from '@idunn/kernel/testing';
import { pino } from 'pino';
import { FakeEngine, fakeParts } from '../testing/fake-deps.ts';
import { EventLog } from './api/event-log.ts';
import { apiServer } from './api/server.ts';
import { listenForRole } from './sockets.ts';

/** In the other order, the server would make its socket again while the directory is being deleted. */
async function closeAndRemove(server: { close(): PromiseLike<unknown> }, directory: string): Promise<void> {
  await server.close();
  await rm(directory, { recursive: true });
}

test('a role’s socket that was taken away, its directory too, is made again for its owner alone', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-role-'));
  const runtime = join(directory, 'run');
  const path = join(runtime, 'operator.sock');
  const server = apiServer(fakeParts(new FakeEngine()), new EventLog('life'), pino({ level: 'silent' }));
  t.after(() => closeAndRemove(server, directory));
  assert.equal((await listenForRole(server, path, systemTimers)).ok, true);
  await rm(runtime, { recursive: true });
  // The socket answers its owner a moment before it gets its final mode, so wait for both.
  const modeIfAnswering = async () =>
    (await createClient(path).version()).ok ? (await stat(path)).mode & 0o777 : null;
  await until('a private socket that answers', async () => (await modeIfAnswering()) === 0o600, 10_000);
  assert.equal(await modeIfAnswering(), 0o600);
});

test('what is made while a role’s socket is made keeps the mode that it was given', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-role-'));
  const server = apiServer(fakeParts(new FakeEngine()), new EventLog('life'), pino({ level: 'silent' }));
  t.after(() => closeAndRemove(server, directory));
  const paths = Array.from({ length: 2_000 }, (_, index) => join(directory, `made-${index}`));
  const making = paths.map((path) => mkdir(path, { mode: 0o700 }));
  assert.equal((await listenForRole(server, join(directory, 'operator.sock'), systemTimers)).ok, true);
  await Promise.all(making);
  const made = await Promise.all(paths.map((path) => stat(path)));
  assert.deepEqual([...new Set(made.map(({ mode }) => mode & 0o777))], [0o700]);
});
