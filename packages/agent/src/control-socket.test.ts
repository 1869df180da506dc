import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { linuxSystem } from '@idunn/host';
import { holdLock, systemTimers } from '@idunn/kernel';
import { readLines } from '@idunn/kernel/helper';
import { takeSeat } from './control-socket.ts';
import type { AgentHome } from './home.ts';

test('a stalled agent is not told to leave, which it would do after the new one has given up', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-seat-'));
  const lock = holdLock(join(directory, 'agent.lock'));
  const heard: unknown[] = [];
  const stalled = createServer((socket) =>
    readLines(socket, (message) => {
      heard.push(message);
      socket.destroy();
    }),
  );
  t.after(() => {
    stalled.close();
    rmSync(directory, { recursive: true });
  });
  await once(stalled.listen(join(directory, 'agent.sock')), 'listening');
  const context = {
    directory,
    directories: { state: directory, runtime: directory },
    system: linuxSystem({}),
    timers: systemTimers,
    clock: { monotonicMs: () => heard.length * 60_000 },
  } as AgentHome;

  const seat = await takeSeat(context, { status: () => assert.fail(), leave: () => assert.fail() });
  assert.deepEqual([lock.kind, seat.ok, heard], ['held', false, [{ request: 'status' }]]);
});
