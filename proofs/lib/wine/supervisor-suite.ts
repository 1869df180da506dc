/** Bundled, and run by a Node of Windows. With arguments it is an agent that dies in the middle of a start. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs, { mkdtempSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { LaunchRequest } from '@idunn/authority';
import { eventsOf, minted, must, mustSee, workloadPortContract } from '@idunn/authority/testing';
import { absent, digestBytes, type Outcome, systemTimers } from '@idunn/kernel';
import { pipeTests } from './pipe-tests.ts';
import { benchIn, lives, pidOf } from './supervisor-bench.ts';

const [root, step] = process.argv.slice(2);
if (root !== undefined) {
  const { linkSync } = fs;
  // A record appears by a link.
  fs.linkSync = (draft, file) => {
    if (step !== 'created') linkSync(draft, file);
    fs.copyFileSync(draft, join(root, 'draft.json'));
    if (step !== 'resumed') process.kill(process.pid, 'SIGKILL');
  };
  syncBuiltinESMExports();
  const launch = JSON.parse(readFileSync(join(root, 'launch.json'), 'utf8')) as LaunchRequest;
  must(await benchIn(root).daemon().start(launch));
  process.kill(process.pid, 'SIGKILL');
}

const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

function benchOf(t: TestContext) {
  const directory = mkdtempSync(join(import.meta.dirname, 'bench-'));
  const bench = benchIn(directory);
  t.after(() => bench.end());
  const begun = (handle: Parameters<typeof bench.isUp>[0]) => t.waitFor(() => bench.isUp(handle), bench.POLL);
  return { ...bench, directory, begun };
}

async function started(t: TestContext, ...words: string[]) {
  const bench = benchOf(t);
  const driver = bench.daemon();
  const launch = await minted(driver, bench.request(words));
  const handle = must(await driver.start(launch));
  await bench.begun(handle);
  return { bench, driver, launch, handle };
}

workloadPortContract('windows', benchOf);
pipeTests();

test('the program gets exactly its words, and its output and exit code are kept', async (t) => {
  const words = ['', 'a b', 'say "hi"', 'C:\\my files\\', '\\\\"', '%PATH% & ^ä€😀'];
  const { bench, driver, handle } = await started(t, 'plain', ...words);
  assert.deepEqual(bench.said(handle), { pid: pidOf(handle), words, cwd: bench.app, GREETING: 'grüß "dich" = 1' });
  truncateSync(bench.logOf(handle));
  const events = eventsOf(driver);
  driver.watch(handle);
  const sinceMs = performance.now();
  bench.crash(handle);
  await events.until(() => true);
  t.diagnostic(`death seen after ${Math.round(performance.now() - sinceMs)} ms`);
  assert.deepEqual(await driver.lastExit(handle.activation), { code: 3, signal: null });
  assert.equal(readFileSync(bench.logOf(handle), 'utf8'), 'down\n', 'the log is appended to, also after rotation');
});

test('a program is asked to end, and one that ignores it is ended after the grace', async (t) => {
  const { bench, driver, handle } = await started(t, 'plain');
  assert.deepEqual(await driver.stop(handle, 30_000), { kind: 'gone', proof: 'tree-empty', forced: false });
  assert.match(readFileSync(bench.logOf(handle), 'utf8'), /^asked$/m);
  const stubborn = await started(t, 'stubborn');
  assert.deepEqual(await stubborn.driver.stop(stubborn.handle, 2_000), {
    kind: 'gone',
    proof: 'tree-empty',
    forced: true,
  });
  assert.equal(bench.lives(stubborn.handle), false);
});

for (const how of ['is stopped', 'exits']) {
  test(`a detached child does not outlive a program that ${how}`, async (t) => {
    const { bench, driver, handle } = await started(t, 'forking');
    const { pid } = bench.said(handle);
    assert.ok(pid !== pidOf(handle) && lives(pid));
    if (how === 'exits') bench.crash(handle);
    else assert.equal((await driver.stop(handle, 0)).kind, 'gone');
    const isAbsent = async () => assert.deepEqual(await driver.find(handle.target, handle.activation), absent);
    await t.waitFor(isAbsent, bench.POLL);
    assert.equal(lives(pid), false, 'absent means that every process is gone');
  });
}

test('only the process with this creation time and these bytes is found, observed and stopped', async (t) => {
  const { bench, driver, launch, handle } = await started(t, 'plain');
  assert.equal(handle.driver, 'windows');
  const stale = { ...handle, identity: { ...handle.identity, startTime: '1' } };
  assert.deepEqual(await driver.observe(stale, launch.release), absent);
  assert.equal((await driver.stop(stale, 0)).kind, 'unknown');
  assert.equal((await driver.observe(handle, digestBytes('another release'))).kind, 'unknown');
  const file = join(driver.activationDirectory(handle.activation), 'start.json');
  const record = readFileSync(file, 'utf8');
  const { executable } = mustSee(await driver.observe(handle, launch.release));
  for (const text of [record.replace(executable, digestBytes('other bytes')), '']) {
    writeFileSync(file, text);
    assert.equal((await driver.find(handle.target, handle.activation)).kind, 'unknown');
    assert.equal(codeOf(await driver.start(launch)), 'activation-start-unknown');
  }
  assert.ok(bench.lives(handle));
});

test('a launch that fails is refused, and leaves nothing', async (t) => {
  const bench = benchOf(t);
  const driver = bench.daemon();
  const launch = await minted(
    driver,
    bench.request([], { program: { kind: 'artifact', artifact: 'app', path: 'no' } }),
  );
  assert.equal(codeOf(await driver.start(launch)), 'program-not-startable');
  assert.deepEqual(await driver.find(launch.target, launch.activation.activation), absent);
});

for (const [diesAt, again] of Object.entries({ created: 'ok', recorded: 'activation-spent', resumed: 'ok' })) {
  test(`an agent that dies when the process is ${diesAt} leaves at most one that ever ran`, async (t) => {
    const bench = benchOf(t);
    const driver = bench.daemon();
    const launch = await minted(driver, bench.request());
    writeFileSync(join(bench.directory, 'launch.json'), JSON.stringify(launch));
    spawnSync(process.execPath, [import.meta.filename, bench.directory, diesAt], { stdio: 'ignore' });
    const draft = readFileSync(join(bench.directory, 'draft.json'), 'utf8');
    const { pid } = (JSON.parse(draft) as { identity: { pid: number } }).identity;
    const found = async () => (await driver.find(launch.target, launch.activation.activation)).kind;
    await t.waitFor(async () => assert.equal(await found(), diesAt === 'resumed' ? 'seen' : 'absent'), bench.POLL);
    assert.equal(lives(pid), diesAt === 'resumed');
    // The job's name may outlast its last process by a moment, and no start is let in beside it.
    const repeated = await t.waitFor(async () => {
      const answer = await driver.start(launch);
      assert.equal(codeOf(answer), again);
      return answer;
    }, bench.POLL);
    if (repeated.ok) await bench.begun(repeated.value);
    const log = readFileSync(bench.logOf({ target: launch.target, activation: launch.activation.activation }), 'utf8');
    assert.equal(log.match(/^up$/gm)?.length ?? 0, repeated.ok ? 1 : 0);
  });
}

test('the channel reaches a pipe only if the program itself serves it', async (t) => {
  for (const [kind, expected] of Object.entries({ serving: 'ok', plain: 'channel-foreign-listener' })) {
    const { driver, handle } = await started(t, kind);
    assert.equal(handle.driver, 'windows');
    const path = driver.socketPath(handle.activation);
    if (kind === 'plain') createServer().listen(path).unref();
    const reaching = { main: handle.identity, path, timers: systemTimers, abandoned: () => false };
    const reached = await (driver.reachPipe ?? assert.fail())(reaching, 10_000);
    assert.equal(codeOf(reached), expected);
    if (!reached.ok) continue;
    reached.value.write('hello');
    for await (const chunk of reached.value) {
      assert.equal(String(chunk), 'hello');
      break;
    }
  }
});
