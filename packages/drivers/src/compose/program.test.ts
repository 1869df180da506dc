import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInGroup } from './program.ts';

test('an abort also ends what the program has started', async () => {
  const stop = new AbortController();
  const call = { signal: stop.signal, onOutput: () => stop.abort() };
  const ended = await runInGroup(
    ['sh', '-c', '(echo begun; sleep 30; echo left) & wait'],
    { PATH: '/usr/bin:/bin' },
    call,
  );
  assert.deepEqual([ended.code, ended.stdout], [null, 'begun\n']);
});
