import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { readStat } from '@idunn/system/linux/proc';
import { Bench, GROUPS, RELEASE } from './testing/bench.ts';
import { logged } from './testing/logs.ts';

/** A zombie that its parent did not collect yet is dead. */
function alive(pid: number): boolean {
  const stat = readStat(pid);
  return stat.kind === 'seen' && stat.value.state !== 'Z';
}

test('F15: stopping ends the whole tree, and tree-empty is what was seen', GROUPS, async (t) => {
  const bench = new Bench(t);
  const handle = await bench.start(bench.launch('stubborn'));
  const text = await logged(bench.driver.logPath('game', handle.activation), /up \d+\n/);
  const child = Number(/up (\d+)/.exec(text)?.[1]);
  assert.ok(alive(child));
  assert.deepEqual(await bench.driver.stop(handle, 20), { kind: 'gone', proof: 'tree-empty', forced: true });
  assert.ok(!alive(handle.identity.pid) && !alive(child));
  assert.deepEqual(await bench.driver.stop(handle, 20), { kind: 'gone', proof: 'tree-empty', forced: false });
});

test('F15: a descendant that outlives the program is found, and ended, by the tree', GROUPS, async (t) => {
  const bench = new Bench(t);
  const handle = await bench.start(bench.launch('abandoning'));
  bench.driver.watch(handle);
  await bench.death(handle.activation);
  const found = await bench.driver.find('game', handle.activation);
  assert.equal(found.kind, 'seen');
  assert.equal((await bench.driver.observe(handle, RELEASE)).kind, 'absent');
  assert.equal((await bench.driver.stop(handle, 20_000)).kind, 'gone');
  assert.equal((await bench.driver.find('game', handle.activation)).kind, 'absent');
});

for (const controlGroups of ['when-available', 'never'] as const) {
  test(`F15: what a start script has started is asked to end like the script (groups: ${controlGroups})`, async (t) => {
    const bench = new Bench(t, { controlGroups });
    writeFileSync(bench.file('start.sh'), `#!/bin/sh\n'${process.execPath}' finishing.mjs\n`, { mode: 0o755 });
    const program = { kind: 'artifact', artifact: 'app', path: 'start.sh' } as const;
    const handle = await bench.start(bench.launch('finishing', { program }));
    const log = bench.driver.logPath('game', handle.activation);
    await logged(log, /up/);
    const answer = await bench.driver.stop(handle, 20_000);
    assert.equal(answer.kind, controlGroups === 'never' || GROUPS.skip ? 'parent-gone' : 'gone');
    assert.match(readFileSync(log, 'utf8'), /ended in order/);
  });
}

test('F25: a program that ends at once is not waited for', async (t) => {
  for (const controlGroups of ['when-available', 'never'] as const) {
    const bench = new Bench(t, { controlGroups });
    const handle = await bench.start(bench.sleep({ singleProcess: true }));
    const before = performance.now();
    const answer = await bench.driver.stop(handle, 60_000);
    assert.equal(answer.kind, 'gone');
    assert.ok(performance.now() - before < 10_000);
  }
});

test('I9: a single process that was retired is still seen gone, as when it is left holding the lease', async (t) => {
  const bench = new Bench(t, { controlGroups: 'never' });
  const handle = await bench.start(bench.sleep({ singleProcess: true }));
  await bench.driver.stop(handle, 60_000);
  await bench.driver.retire('game', handle.activation);
  assert.equal((await bench.driver.stop(handle, 60_000)).kind, 'gone');
});

test('I10: without a control group the parent’s end proves nothing of its children', async (t) => {
  const bench = new Bench(t, { controlGroups: 'never' });
  const handle = await bench.start(bench.launch('stubborn'));
  const text = await logged(bench.driver.logPath('game', handle.activation), /up \d+\n/);
  const child = Number(/up (\d+)/.exec(text)?.[1]);
  assert.deepEqual(await bench.driver.stop(handle, 20), { kind: 'parent-gone' });
  assert.ok(!alive(handle.identity.pid));
  // It still carries the activation's id, so it was ended all the same.
  while (alive(child)) await new Promise((resolve) => setImmediate(resolve));
});

test('F15: what a program that is bound as a single process left behind is ended with it', async (t) => {
  const bench = new Bench(t, { controlGroups: 'never' });
  const handle = await bench.start(bench.launch('stubborn', { singleProcess: true }));
  const text = await logged(bench.driver.logPath('game', handle.activation), /up \d+\n/);
  const child = Number(/up (\d+)/.exec(text)?.[1]);
  assert.deepEqual(await bench.driver.stop(handle, 20), { kind: 'gone', proof: 'single-process', forced: true });
  assert.ok(!alive(handle.identity.pid) && !alive(child));
});

test('I1: a second process of the same activation is found and ended, the tree with its children is not', async (t) => {
  const bench = new Bench(t);
  const handle = await bench.start(bench.launch('stubborn'));
  const text = await logged(bench.driver.logPath('game', handle.activation), /up \d+\n/);
  const child = Number(/up (\d+)/.exec(text)?.[1]);
  assert.deepEqual(await bench.driver.endOthers(handle), { ended: [], left: [] });
  const second = spawn(process.execPath, ['-e', 'console.log("up"); setInterval(() => {}, 1000)'], {
    env: { IDUNN_ACTIVATION: handle.activation },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  t.after(() => second.kill('SIGKILL'));
  const gone = once(second, 'exit');
  // `spawn` returns in the middle of the exec, while the kernel still shows an empty environment.
  await once(second.stdout, 'data');
  const { ended, left } = await bench.driver.endOthers(handle);
  assert.deepEqual([ended.map(({ pid }) => pid), left], [[second.pid], []]);
  assert.deepEqual(await gone, [null, 'SIGKILL']);
  assert.ok(alive(handle.identity.pid) && alive(child));
});
