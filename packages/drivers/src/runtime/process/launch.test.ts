import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { whenExeced } from './launch.ts';

/** The kernel shows no argv until it has laid out every argument, so many arguments keep it empty for longer. */
const PROGRAM = ['/bin/sleep', ...Array.from({ length: 50_000 }, () => '1')];
const STARTS = 10;

for (const wrapper of [[], ['/usr/bin/env']]) {
  test(`a start ends only when /proc shows the program's argv (wrappers: ${wrapper.length})`, async (t) => {
    for (let start = 0; start < STARTS; start++) {
      const [file = '', ...args] = [...wrapper, ...PROGRAM];
      const child = spawn(file, args, { stdio: 'ignore' });
      t.after(() => child.kill());
      await whenExeced(child.pid ?? 0, [wrapper], systemTimers);
      assert.equal(readFileSync(`/proc/${child.pid}/cmdline`, 'utf8').split('\0', 1)[0], '/bin/sleep');
    }
  });
}

test('a start does not wait for the argv of a program that has ended', async () => {
  const child = spawn('/bin/true', { stdio: 'ignore' });
  await once(child, 'exit');
  await whenExeced(child.pid ?? 0, [], { ...systemTimers, after: () => assert.fail('it waited') });
});
