import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { closeOutput, offerOutput, openOutput } from './output.ts';
import { Bench, must } from './testing/bench.ts';

const HAS_JOURNAL = existsSync('/run/systemd/journal/stdout') && 'this machine has a journal';
const REOPENS = 'echo one; echo two > /dev/stderr; echo three > /dev/stdout; echo four';

test('a program that opens /dev/stderr adds to its log, and its last lines are there when it has ended', async (t) => {
  const bench = new Bench(t);
  writeFileSync(bench.file('reopens'), `#!/bin/sh\n${REOPENS}\n`, { mode: 0o755 });
  const handle = await bench.start(
    bench.launch('polite', { program: { kind: 'artifact', artifact: 'app', path: 'reopens' } }),
  );
  bench.driver.watch(handle);
  await bench.death(handle.activation);
  assert.deepEqual(await bench.driver.logTail('game', handle.activation, 10), ['one', 'two', 'three', 'four']);
});

/** Runs a script to its end, and answers its exit code. */
async function run(root: string, log: string, script: string, uid?: number): Promise<unknown> {
  const files = { output: join(root, 'output') };
  const start = async () => {
    using output = await openOutput(files, log, {});
    return { exit: once(spawn('/bin/sh', ['-ec', script], { stdio: [...output.stdio], cwd: '/', uid }), 'exit') };
  };
  const [code] = await (await start()).exit;
  await closeOutput(files, systemTimers);
  return code;
}

test('another user can open it too', { skip: process.getuid?.() !== 0 && 'only root has other users' }, async (t) => {
  const { root } = new Bench(t);
  assert.equal(await run(root, join(root, 'log'), REOPENS, 65_534), 0);
  assert.equal(readFileSync(join(root, 'log'), 'utf8'), 'one\ntwo\nthree\nfour\n');
});

test('a full disk neither stops a program nor ends it', async (t) => {
  assert.equal(await run(new Bench(t).root, '/dev/full', 'head -c 1000000 /dev/zero'), 0);
});

test('the log gets everything where no journal takes its copy', { skip: HAS_JOURNAL }, async (t) => {
  const { root } = new Bench(t);
  const [files, log] = [{ output: join(root, 'the output') }, join(root, 'log')];
  // More than the pipes hold.
  const text = 'x'.repeat(300_000);
  must(await offerOutput(files, log, {}, 'idunn-test'));
  writeFileSync(files.output, text);
  await closeOutput(files, systemTimers);
  assert.equal(readFileSync(log, 'utf8'), text);
});

test('a relay waits for a writer that comes later, and ends where none comes', async (t) => {
  const { root } = new Bench(t);
  const [files, log] = [{ output: join(root, 'the output') }, join(root, 'log')];
  for (const text of ['late\n', null]) {
    must(await offerOutput(files, log, {}));
    if (text !== null) writeFileSync(files.output, text);
    await closeOutput(files, systemTimers);
    assert.deepEqual([readFileSync(log, 'utf8'), existsSync(files.output)], ['late\n', false]);
  }
});
