import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Binding } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Polled } from './poll-once.ts';
import { BUSY_RETRY_MS, Poller } from './poller.ts';

function pollerOf(everyMs: number | undefined) {
  const timers = new Set<{ readonly delayMs: number; readonly fire: () => void }>();
  const world = { everyMs, answer: ok({ head: 'a' }) as Outcome<Polled> | Promise<Outcome<Polled>>, logged: 0 };
  const binding = (): Binding => ({ source: { ref: 'refs/heads/main', poll: world.everyMs } }) as Binding;
  const poller = new Poller({
    known: binding,
    read: () => Promise.resolve(ok(binding())),
    poll: () => Promise.resolve(world.answer),
    clock: { wallMs: () => 0 },
    timers: {
      after(delayMs, fire) {
        const timer = { delayMs, fire };
        timers.add(timer);
        return () => void timers.delete(timer);
      },
    },
    log: () => void world.logged++,
  });
  /** Fires what waits, and answers the delays that wait then. */
  async function next(): Promise<number[]> {
    const due = [...timers];
    timers.clear();
    for (const { fire } of due) fire();
    await turn();
    return [...timers].map(({ delayMs }) => delayMs / 60_000);
  }
  poller.look('web');
  return { poller, world, timers, next };
}

test('a binding without source.poll has no timer and no status, also once the line is taken out', async () => {
  const without = pollerOf(undefined);
  assert.deepEqual([without.timers.size, without.poller.statusOf('web')], [0, undefined]);
  const { poller, world, next } = pollerOf(60_000);
  assert.deepEqual(await next(), [1]);
  world.everyMs = undefined;
  assert.deepEqual([await next(), poller.statusOf('web')], [[], undefined]);
});

test('an origin that fails is asked ever more rarely, logged once, and shown until it answers', async () => {
  const { poller, world, next } = pollerOf(60_000);
  world.answer = refused(refusal('source-unreachable', 'no route to host'));
  const minutes: number[] = [];
  for (let polls = 0; polls < 5; polls++) minutes.push(...(await next()));
  assert.deepEqual([minutes, world.logged], [[2, 4, 8, 15, 15], 1]);
  assert.equal(poller.statusOf('web')?.refusal?.reason, 'no route to host');
  world.answer = ok({ head: 'b' });
  assert.deepEqual([await next(), poller.statusOf('web')?.refusal], [[1], undefined]);
});

test('a look during a poll, or during a deployment, is not lost', async () => {
  const { poller, world, next } = pollerOf(3_600_000);
  const slow = Promise.withResolvers<Outcome<Polled>>();
  world.answer = slow.promise;
  // Only the limit of the fetch waits.
  assert.deepEqual(await next(), [1]);
  poller.look('web');
  poller.look('web');
  slow.resolve(ok({ head: 'a' }));
  assert.deepEqual(await next(), [0]);
  world.answer = ok('busy');
  assert.deepEqual(await next(), [BUSY_RETRY_MS / 60_000]);
  world.answer = ok({ head: 'b' });
  assert.deepEqual(await next(), [60]);
});
