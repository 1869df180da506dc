import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { LaunchContract } from '@idunn/config';
import { randomIds } from '@idunn/kernel';
import { libc } from '@idunn/kernel/ownership';
import { createSqliteLease } from '@idunn/stores';
import { findBubblewrap } from '@idunn/system';
import type { ExecOrders } from '../../supervisor/executing.ts';
import { GatedBench } from '../gate/testing/gated-bench.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { codeOf, must, RELEASE } from '../testing/bench.ts';
import { readOnlyWords } from './read-only.ts';

const confining = { skip: !(await readOnlyWords(findBubblewrap(), [], null)).ok };
const joining = { skip: confining.skip || process.getuid?.() !== 0 };
const withTerminals = { skip: confining.skip || libc() === null };

/** A main process that holds the lease, and a way to run a line of shell beside it. */
async function serving(
  t: TestContext,
  options: Partial<ProcessDriverOptions> = {},
  more: Partial<LaunchContract> = {},
) {
  const lease = createSqliteLease();
  const bench = new GatedBench(t, { lease, ...options });
  t.after(() => lease.close());
  const launch = bench.sleep(more);
  const handle = await bench.start(launch, bench.state);
  await bench.grant(handle, 1);
  const activation = must(await bench.driver.activation(handle.activation));
  const about = { target: 'game', activation, release: RELEASE, launch, state: bench.state };
  const start = (line: string, asked: Partial<ExecOrders> = {}) => {
    const command = ['sh', '-c', line];
    return bench.driver.startExec({
      ...about,
      run: randomIds.fresh('exec'),
      command,
      withLease: false,
      terminal: null,
      ...asked,
    });
  };
  return { bench, handle, start };
}

test('I1: the state is read-only, also where a link leads a store out of it', confining, async (t) => {
  const { bench, start } = await serving(t, { controlGroups: 'never' });
  const [elsewhere, beside] = [join(bench.root, 'else where'), join(bench.root, 'beside')];
  mkdirSync(elsewhere);
  rmdirSync(join(bench.state.root, 'data'));
  symlinkSync(elsewhere, join(bench.state.root, 'data'));
  const running = must(await start(`touch ${beside}; cd ${bench.state.root}; touch a data/b 2>&1`));
  assert.equal((await text(running.stdout)).match(/Read-only file system/g)?.length, 2);
  assert.deepEqual(await running.ended, { exitCode: 1, cause: null });
  assert.deepEqual([readdirSync(elsewhere), existsSync(beside)], [[], true]);
});

test('where read-only cannot be enforced, nothing runs and the refusal names the way out', async (t) => {
  for (const bubblewrap of [null, '/bin/false']) {
    const { bench, start } = await serving(t, { bubblewrap });
    const started = await start(`touch ${bench.root}/ran`);
    assert.equal(codeOf(started), 'exec-not-read-only');
    assert.match(started.ok ? '' : started.refusal.remedy, /--with-lease/);
    assert.equal(existsSync(join(bench.root, 'ran')), false);
  }
});

test('it has the limits of the program, and ends when that dies', confining, async (t) => {
  const limits = { memoryBytes: null, processes: null, openFiles: 77, logBytes: 65_536, logFiles: 1 };
  const { bench, handle, start } = await serving(t, {}, { limits });
  bench.driver.watch(handle);
  const running = must(await start('ulimit -n; sleep 1000'));
  assert.equal(String(await once(running.stdout, 'data')), '77\n');
  process.kill(handle.identity.pid, 'SIGKILL');
  assert.deepEqual(await running.ended, { exitCode: 137, cause: 'service-died' });
  assert.equal(codeOf(await start('true')), 'exec-not-serving');
});

test('I1: a fence ends a command with the lease and leaves one that only reads', joining, async (t) => {
  const { bench, handle, start } = await serving(t);
  const [reader, writer] = [must(await start('cat')), must(await start('cat', { withLease: true }))];
  await bench.driver.withoutJoined(handle.activation, 1_000, async () => {});
  assert.deepEqual(await writer.ended, { exitCode: 143, cause: 'fenced' });
  reader.endInput();
  assert.deepEqual(await reader.ended, { exitCode: 0, cause: null });
});

test('a terminal follows the window, and one that is full blocks nothing else', withTerminals, async (t) => {
  const { start } = await serving(t);
  const line = 'stty raw -echo; trap "stty size; exit" WINCH; echo ready; sleep 1000 & wait';
  const running = must(await start(line, { terminal: { columns: 80, rows: 24, type: 'xterm' } }));
  await once(running.stdout, 'readable');
  const output = text(running.stdout);
  const taken = running.write(Buffer.alloc(1_000_000, 'a'));
  running.resize({ columns: 100, rows: 40 });
  assert.match(await output, /40 100/);
  assert.equal(await taken, false);
  await running.ended;
});
