import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endedByInterrupt } from './interrupt.ts';

test('an interrupt that arrives just after the connection broke explains it', async () => {
  const timers = new Set<() => void>();
  const after = (_ms: number, fire: () => void) => {
    timers.add(fire);
    return () => void timers.delete(fire);
  };
  const stop = new AbortController();
  const lost = endedByInterrupt({ after }, stop.signal);
  for (const fire of timers) fire();
  assert.equal(await lost, false);
  const interrupted = endedByInterrupt({ after }, stop.signal);
  stop.abort();
  assert.equal(await interrupted, true);
  assert.equal(timers.size, 0);
});
