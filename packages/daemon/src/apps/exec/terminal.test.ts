import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Plan } from '@idunn/config';
import { FakeTime } from '@idunn/kernel/testing';
import type { ExecSession } from './service.ts';
import { PageTerminal, TERMINAL_LIMITS } from './terminal.ts';
import { whyNoTerminal } from './terminal-reach.ts';

const { unshownBytes, pingMs, unansweredPings } = TERMINAL_LIMITS;

function shell() {
  const [time, stdout] = [new FakeTime(), new PassThrough({ objectMode: true })];
  const { promise: ended, resolve } = Promise.withResolvers<Awaited<ExecSession['ended']>>();
  const exit = (exitCode: number): void => {
    stdout.end();
    resolve({ exitCode, refusal: null });
  };
  const session = { stdout, ended, end: () => exit(137), write: async () => true };
  const terminal = new PageTerminal(session as unknown as ExecSession, time);
  const events: string[] = [];
  const done = terminal.stream('id', (one) => void events.push(('refusal' in one && one.refusal?.code) || one.event));
  return { time, stdout, exit, terminal, events, done };
}

test('output waits until the browser has shown what it got, but the end does not', async () => {
  const { stdout, terminal, events, done, time } = shell();
  for (let count = 0; count < 4; count += 1) stdout.write(Buffer.alloc(unshownBytes));
  await setImmediate();
  assert.deepEqual(events, ['started', 'stdout']);
  await terminal.take({ kind: 'shown', bytes: 10 * unshownBytes });
  await setImmediate();
  terminal.end('caller-gone');
  await done;
  assert.deepEqual([events, time.pending], [['started', 'stdout', 'stdout', 'ended'], 0]);
});

test('a browser that answers no ping loses its shell', async () => {
  const { time, terminal, stdout, done } = shell();
  time.pass(unansweredPings * pingMs);
  await terminal.take({ kind: 'shown', bytes: 0 });
  time.pass(unansweredPings * pingMs);
  assert.equal(stdout.writableEnded, false);
  time.pass(pingMs);
  await done;
});

test('a missing shell is told apart from a mistyped command', async () => {
  for (const [typed, last] of Object.entries({ l: 'exec-command-missing', 'sl\rexit\r': 'ended' })) {
    const { terminal, exit, events, done } = shell();
    await terminal.take({ kind: 'stdin', data: btoa(typed) });
    exit(127);
    await done;
    assert.equal(events.at(-1), last);
  }
});

test('the page gets no shell that reaches the machine', async () => {
  async function opens(isRoot: boolean, kind: string, grants?: string[]): Promise<boolean> {
    const launch = { program: { kind }, manager: grants && { driver: 'compose', grants } } as unknown as Plan['launch'];
    return (await whyNoTerminal({ target: 'shop', launch }, undefined, async () => isRoot)) === null;
  }
  assert.equal(await opens(false, 'artifact'), true);
  assert.equal(await opens(true, 'artifact'), false);
  assert.equal(await opens(true, 'image', ['root', 'port:0.0.0.0:22']), true);
  assert.equal(await opens(false, 'image', ['engine-socket']), false);
  const manager = { driver: 'container', mounts: [{ source: '/srv' }], devices: [] };
  const launch = { program: { kind: 'image' }, manager } as unknown as Plan['launch'];
  assert.notEqual(await whyNoTerminal({ target: 'shop', launch }, undefined, async () => false), null);
});
