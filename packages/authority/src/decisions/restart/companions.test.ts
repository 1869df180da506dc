import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Companion } from '@idunn/config';
import { seen, unknown } from '@idunn/kernel';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { noContinuity } from '../../records/continuity.ts';
import { laterBy, NOW, OLD } from '../../testing/samples.ts';
import { evidence } from '../testing/continuity.ts';
import { refusedWith } from '../testing/follow.ts';
import { COMPANION_LONG_RUN_MS } from './companions.ts';
import { decideContinuity } from './continuity.ts';
import type { ContinuityEvidence } from './restart-steps.ts';

const { program } = OLD.plan.launch;
const named = (name: string): Companion => ({
  name,
  program,
  args: [],
  settleMs: 1,
  rehearsed: true,
  onExit: 'restart-process',
});
const plan = { ...OLD.plan, launch: { ...OLD.plan.launch, companions: [named('a'), named('b')] } };
const running = (name: string, run = 1): CompanionRun => ({ name, run, state: 'running', pid: 9, runningMs: 5 });
const ended = (run: number): CompanionRun => ({ name: 'a', run, state: 'ended', how: 'exited with code 1' });
const endedAt = (run: number, streak: number, activation = 'act-old') => ({
  ...noContinuity('app'),
  companions: { activation, ends: [{ name: 'a', run, streak, how: 'exited with code 1', at: NOW }] },
});

/** The decision in a few words. A deployment drains meanwhile, which keeps the rest of continuity out of it. */
function decided(runs: readonly CompanionRun[], more: Partial<ContinuityEvidence> = {}): string {
  const e = evidence({ plan, companions: seen(runs), ...more });
  const decision = decideContinuity({ ...e, target: { ...e.target, draining: ['tx-1'] } });
  if (decision.kind === 'act' && decision.effect.kind === 'start-companion') {
    return `start ${decision.effect.name} ${decision.effect.run}`;
  }
  if (decision.kind === 'persist') return `streak ${decision.record.companions?.ends.at(-1)?.streak}`;
  return decision.kind === 'rest' ? decision.concerns.map(({ code }) => code).join() : decision.kind;
}

test('I9: an end is recorded before the next run, and only a long run forgives the streak', () => {
  const runs = [ended(3), running('b')];
  assert.equal(decided(runs, { record: endedAt(2, 2), now: laterBy(6_000) }), 'streak 3');
  assert.equal(decided(runs, { record: endedAt(2, 3), now: laterBy(5_000 + COMPANION_LONG_RUN_MS) }), 'streak 1');
  assert.equal(decided(runs, { record: endedAt(3, 4, 'act-earlier') }), 'streak 1');
  assert.equal(decided(runs, { record: endedAt(3, 1) }), 'start a 4');
});

test('I9: one companion’s back-off is an incident, and does not delay another', () => {
  assert.equal(decided([ended(2), running('b')], { record: endedAt(2, 2) }), 'start a 3');
  assert.equal(decided([ended(2), running('b')], { record: endedAt(2, 3) }), 'process-down');
  assert.equal(decided([ended(2)], { record: endedAt(2, 3) }), 'start b 1');
  assert.equal(decided([ended(2), running('b')], { record: endedAt(2, 3), now: laterBy(5_000) }), 'start a 3');
  assert.equal(decided([running('a', 3), running('b')], { record: endedAt(2, 2) }), 'process-down');
  assert.equal(decided([running('a', 2), running('b')], { record: endedAt(1, 1) }), '');
});

test('I8: a hold suspends a restart, and not the first start', () => {
  const hold = unknown('it cannot be read');
  assert.equal(decided([ended(1), running('b')], { record: endedAt(1, 1), hold }), 'process-down');
  assert.equal(decided([running('b')], { hold }), 'start a 1');
});

test('I10: nothing is started for what cannot be seen, and a refused start is an incident until it works', () => {
  assert.equal(decided([], { companions: unknown('no') }), 'process-down');
  const asked = decideContinuity(evidence({ plan, companions: seen([running('b')]) }));
  assert.ok(asked.kind === 'act');
  const answers = refusedWith(asked.effect, 'program-not-startable');
  assert.equal(decided([running('b')], { answers }), 'process-down');
  assert.equal(decided([running('b')], { answers, now: laterBy(2_000) }), 'start a 1');
});

test('I7: a companion that a handover stopped in vain starts again at once, and is not counted', () => {
  const stopped: CompanionRun = { name: 'a', run: 2, state: 'ended', how: 'was stopped', asked: true };
  assert.equal(decided([stopped, running('b')], { record: endedAt(1, 3), hold: unknown('no') }), 'start a 3');
});
