import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import type { Timers } from '../clock.ts';
import { killGroup, OWN_GROUP } from '../system/platform.ts';
import type { ProgramResult, ProgramSettings } from './model.ts';
import { outputOf, runToEnd } from './run.ts';

const shell = (script: string, settings?: ProgramSettings): Promise<ProgramResult> =>
  runToEnd('/bin/sh', ['-c', script], settings);

/** Settings with a time limit that passes as soon as the program prints something. */
function lateAtOutput(): ProgramSettings {
  let pass = (): void => {};
  const timers: Timers = {
    after(_, fire) {
      pass = fire;
      return () => {};
    },
  };
  return { limitMs: 1, timers, onStdout: () => pass() };
}

const ENDINGS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  'a success': ['/bin/sh', '-c', 'echo grün; echo note >&2'],
  'an exit code': ['/bin/sh', '-c', 'echo half; echo broken >&2; exit 3'],
  'a signal': ['/bin/sh', '-c', 'kill -KILL $$'],
  'a missing program': ['/nonexistent/program'],
  'a directory as the program': ['/'],
  'output at the limit': ['printf', '%064d', '0'],
  'too much output': ['printf', '%065d', '0'],
  'too much error output': ['/bin/sh', '-c', 'printf %065d 0 >&2'],
};

for (const [name, [program, ...args]] of Object.entries(ENDINGS)) {
  test(`${name} is reported as Node reports it`, async () => {
    const expected = await new Promise((resolve) => {
      execFile(program, args, { maxBuffer: 64 }, (error, stdout, stderr) =>
        resolve([error?.message, error?.code, stdout, stderr]),
      );
    });
    const { error, stdout, stderr } = await runToEnd(program, args, { limitBytes: 64 });
    assert.deepEqual([error?.message, error?.code, stdout, stderr], expected);
  });
}

test('the program gets its input, environment and directory, and may print any bytes', async () => {
  const { stdoutBytes } = await shell('/bin/cat; printf "$WORD$HOME$PWD\\377"', {
    input: 'a',
    env: { WORD: 'b' },
    cwd: '/',
  });
  assert.equal(stdoutBytes.toString('latin1'), 'ab/\xff');
});

test('outputOf throws the exit code and the error output, even if the input was not read', async () => {
  const input = 'x'.repeat(2_000_000);
  await assert.rejects(outputOf('/bin/sh', ['-c', 'echo no >&2; exit 2'], { input }), { code: 2, stderr: 'no\n' });
});

test('a time limit does not wait for a grandchild that holds the pipes', async (t) => {
  const onSpawn = (child: ChildProcess): void => t.after(() => killGroup(child));
  const { exceeded, signal } = await shell('sleep 1000 & echo; wait', { ...lateAtOutput(), ...OWN_GROUP, onSpawn });
  assert.deepEqual([exceeded, signal], ['time', 'SIGTERM']);
});

test('a limit does not wait for a group that cannot be killed', async (t) => {
  const kill = (child: ChildProcess): void => {
    t.after(() => child.kill());
    throw new Error('EPERM');
  };
  assert.equal((await shell('echo; read line', { ...lateAtOutput(), kill })).exceeded, 'time');
  assert.equal((await shell('echo; read line', { onStdout: (_, stop) => stop(), kill })).exceeded, 'output');
});

test('an abort waits for the exit after SIGKILL, and not after SIGTERM', async () => {
  const signal = AbortSignal.abort();
  assert.equal((await shell('read line', { signal, kill: 'SIGKILL' })).signal, 'SIGKILL');
  assert.equal((await shell('read line', { signal })).error?.name, 'AbortError');
});

test('a run leaves no timer and no listener', async (t) => {
  const cancel = t.mock.fn();
  const { signal } = new AbortController();
  await shell('true', { signal, kill: 'SIGKILL', limitMs: 1, timers: { after: () => cancel } });
  assert.deepEqual([cancel.mock.callCount(), getEventListeners(signal, 'abort').length], [1, 0]);
});
