import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { FakeTime } from '@idunn/kernel/testing';
import type { MachineLink } from '../../ports/machine-link.ts';
import { MachineLiveness } from './liveness.ts';

/** A machine at work whose round trips take so long. `stall` stops the daemon: the clock goes on, and no timer. */
function bench(tripMs: number) {
  const time = new FakeTime();
  let stalledMs = 0;
  const clock = { bootId: 'boot-1', wallMs: () => 0, monotonicMs: () => time.clock.monotonicMs() + stalledMs };
  const link: MachineLink = {
    standing: () => ({ kind: 'attached', bootId: 'there' }),
    onStanding: () => undefined,
    roundTrip: () => new Promise((resolve) => time.after(tripMs, resolve)),
  };
  const told: string[] = [];
  const owner = { isAtWork: () => true, changed: (): void => void told.push(liveness.evidence.standing) };
  const liveness = new MachineLiveness('raven', link, { clock, timers: time }, owner);
  liveness.watch();
  async function pass(spanMs: number): Promise<void> {
    for (let ms = 0; ms < spanMs; ms += 100) await settled(time.pass(100));
  }
  return { liveness, told, pass, stall: (ms: number) => (stalledMs += ms) };
}

test('a link that is always slow is late once, and only that time counts as silence', async () => {
  const { liveness, told, pass } = bench(1_400);
  await pass(10_000);
  assert.deepEqual(told, ['late', 'attached']);
  const { fromMs = 0, untilMs = 0, isNew } = liveness.evidence.silences.at(-1) ?? {};
  assert.deepEqual([untilMs - fromMs, isNew], [400, false]);
});

test('I10: a stall of the daemon is no silence of the machine', async () => {
  const { told, pass, stall } = bench(1_100);
  await pass(600);
  stall(5_000);
  await pass(1_200);
  assert.deepEqual(told, []);
});
