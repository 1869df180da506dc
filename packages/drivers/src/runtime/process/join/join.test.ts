import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { LaunchContract } from '@idunn/config';
import { createSqliteLease } from '@idunn/stores';
import type { JoinRequest } from '../../supervisor/joining.ts';
import { createProcessDriver } from '../driver.ts';
import { GatedBench } from '../gate/testing/gated-bench.ts';
import { codeOf, GROUPS, must, RELEASE } from '../testing/bench.ts';
import { fencingJoined } from './fence.ts';

/** A main process that holds the lease. */
async function serving(t: TestContext, more: Partial<LaunchContract> = {}) {
  const lease = createSqliteLease();
  const bench = new GatedBench(t, { lease });
  t.after(() => lease.close());
  const launch = bench.sleep(more);
  const handle = await bench.start(launch, bench.state);
  await bench.grant(handle, 1);
  const activation = must(await bench.driver.activation(handle.activation));
  const request: JoinRequest = { target: 'game', activation, release: RELEASE, launch, state: bench.state, name: 'w' };
  return { bench, handle, request, driver: bench.driver };
}

const lives = (pid: number): boolean =>
  existsSync(`/proc/${pid}`) && !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));

test('a joined process has the environment, the pipes and the exit that its caller asks for', GROUPS, async (t) => {
  const { driver, request } = await serving(t, { environment: { A: { literal: 'a' } } });
  const argv = ['/bin/sh', '-c', 'sleep 1000 >&- & echo $A $B $!; exit 7'] as const;
  const stdio = ['ignore', 'pipe', 'ignore'] as const;
  const joined = must(await driver.join({ ...request, argv, environment: { B: 'b' }, stdio }));
  const [a, b, left] = String(await joined.pipes?.stdout?.toArray()).split(' ');
  assert.deepEqual([a, b, await joined.ended], ['a', 'b', { code: 7, signal: null }]);
  assert.equal(lives(Number(left)), false, 'what it left behind is killed');
  assert.deepEqual(await driver.joined(request.activation.activation), []);
});

test('I6: a name runs once, also for the next daemon, which sees it end', GROUPS, async (t) => {
  const { bench, driver, request, handle } = await serving(t);
  const [first, second] = await Promise.all([driver.join(request), driver.join(request)]);
  const next = createProcessDriver(bench.options);
  t.after(() => next.close());
  const found = must(await next.join(request));
  assert.deepEqual([must(second).pid, found.pid], [must(first).pid, must(first).pid]);
  const observed = await found.observe();
  assert.ok(observed.kind === 'seen' && observed.value.argv === observed.value.launchedArgv);
  assert.equal((await found.stop(1_000)).kind, 'gone');
  assert.deepEqual([await found.ended, await must(first).ended], [null, { code: null, signal: 'SIGTERM' }]);
  assert.ok(lives(handle.identity.pid));
});

test('I1: a stop ends joined processes, nothing joins afterwards, and only logs are left', GROUPS, async (t) => {
  const { bench, driver, request, handle } = await serving(t);
  const joined = must(await driver.join(request));
  const [stopped, late] = await Promise.all([driver.stop(handle, 1_000), driver.join({ ...request, name: 'late' })]);
  assert.deepEqual([stopped.kind, codeOf(late), lives(joined.pid)], ['gone', 'join-closed', false]);
  await driver.retire('game', handle.activation);
  assert.deepEqual(readdirSync(join(bench.options.roots.runtime, 'own')), []);
  assert.ok(existsSync(driver.logPath('game', handle.activation, 'w')));
});

test('I1: the row moves only after joined processes are gone, and then keeps new ones out', GROUPS, async (t) => {
  const { bench, driver, request, handle } = await serving(t);
  const argv = ['/bin/sh', '-c', 'trap "" TERM; echo deaf; sleep 1000'] as const;
  const joined = must(await driver.join({ ...request, argv, stdio: ['ignore', 'pipe', 'ignore'] }));
  await once(joined.pipes?.stdout ?? assert.fail(), 'data');
  const seenAtSwap: boolean[] = [];
  const swap: typeof bench.lease.swap = (state, move) => {
    seenAtSwap.push(lives(joined.pid));
    return bench.lease.swap(state, { ...move, deadlineMs: 10_000 });
  };
  const from = { epoch: 1, activation: handle.activation };
  const to = { epoch: 2, activation: 'next', release: null, stateSchema: 'v1' };
  const [moved, late] = await Promise.all([
    fencingJoined({ ...bench.lease, swap }, driver).swap(bench.state, { from, to, deadlineMs: 40 }),
    driver.join({ ...request, name: 'late' }),
  ]);
  assert.deepEqual([moved.kind, seenAtSwap, codeOf(late)], ['swapped', [false], 'join-closed']);
  assert.ok(lives(handle.identity.pid));
});
