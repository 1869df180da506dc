import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { readStat } from '@idunn/system/linux/proc';
import { whileFrozen } from './freeze.ts';
import { controlsIn, writableInodesIn } from './freezer.ts';

test('only a control group with the container’s id is frozen', () => {
  assert.deepEqual(controlsIn('0::/system.slice/docker-abc.scope/init.scope\n', 'abc'), [
    '/sys/fs/cgroup/system.slice/docker-abc.scope/cgroup.freeze',
  ]);
  assert.deepEqual(controlsIn('6:freezer:/docker/abc\n4:memory:/docker/abc\n0::/\n', 'abc'), [
    '/sys/fs/cgroup/freezer/docker/abc/freezer.state',
  ]);
  assert.deepEqual(controlsIn('0::/user.slice\n6:freezer:/../docker/abc\n', 'abc'), []);
});

test('only shared writable mappings count', () => {
  const maps = ['a-b rw-s 0 fe:00 11   /x y', 'a-b rw-p 0 fe:00 12   /z', 'a-b r--s 0 fe:00 13   /w'].join('\n');
  assert.deepEqual(writableInodesIn(maps), [11]);
});

/** A plain file stands for the control group. */
function oneContainer(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'freeze-'));
  t.after(() => removeTree(home));
  const control = join(home, 'freezer.state');
  writeFileSync(control, 'THAWED');
  const orders = { socket: join(home, 'none'), containers: [{ id: 'a', service: 'a', pid: 0, control }] };
  return { orders: { ...orders, limitMs: 600_000 }, state: () => readFileSync(control, 'utf8') };
}

test('containers stand still during the work, and go on if it fails', async (t) => {
  const { orders, state } = oneContainer(t);
  const { result, isWhole } = await whileFrozen(orders, async () => state());
  assert.deepEqual([result, isWhole, state()], ['FROZEN', true, 'THAWED']);
  await assert.rejects(
    whileFrozen(orders, () => Promise.reject(new Error('full'))),
    /full/,
  );
  assert.equal(state(), 'THAWED');
});

test('the deadline thaws while the work still blocks its process (C3)', async (t) => {
  const { orders, state } = oneContainer(t);
  const { isWhole } = await whileFrozen({ ...orders, limitMs: 1 }, async () => {
    while (state() !== 'THAWED');
  });
  assert.equal(isWhole, false);
});

test('a program stands still with its descendants, and one that has lost its parent goes on too (C3)', async (t) => {
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; wait'], { stdio: ['ignore', 'pipe', 'inherit'] });
  const child = Number(String(await once(parent.stdout, 'data')));
  t.after(() => void process.kill(child, 'SIGKILL'));
  const isStopped = (pid = 0): boolean => {
    const stat = readStat(pid);
    return stat.kind === 'seen' && stat.value.state === 'T';
  };
  const program = {
    id: 'db',
    service: 'db',
    pid: parent.pid ?? assert.fail(),
    control: null,
    isProgram: true,
  } as const;
  const { result } = await whileFrozen({ socket: '', containers: [program], limitMs: 600_000 }, async () => {
    const states = [isStopped(parent.pid), isStopped(child)];
    parent.kill('SIGKILL');
    await once(parent, 'exit');
    return states;
  });
  assert.deepEqual([result, isStopped(child)], [[true, true], false]);
});
