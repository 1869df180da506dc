import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventAnswer, TransactionAnswer } from '@idunn/client';
import { barsOf, withdrawalsOf, withEvent } from './progress.ts';

const at = (ms: number): string => new Date(ms).toISOString();
const phase = (name: string, ms: number, tookMs: number | null = null) =>
  ({ event: 'phase', phase: name, at: at(ms), tookMs, note: null }) as EventAnswer;
const outcome = (name: string, ms: number) => ({ event: 'outcome', outcome: name, at: at(ms) }) as EventAnswer;
const wait = { event: 'wait', wait: { what: 'a freeze', since: at(0), until: null, remedy: '' } } as EventAnswer;
const queued = { phases: [], waitingOn: null, result: null } as unknown as TransactionAnswer;
const bars = (events: readonly EventAnswer[], nowMs = 400): string[] =>
  barsOf(events.reduce(withEvent, queued), nowMs).map(
    (bar) => `${bar.phase} ${bar.state} ${bar.tookMs} ${bar.start}+${bar.length}`,
  );

test('phases lie end to end, and the last one grows with the clock', () => {
  const begun = [phase('planned', 0), phase('sealed', 100)];
  assert.deepEqual(bars(begun), ['planned reached 100 0+0.25', 'sealed running 300 0.25+0.75']);
  assert.equal(bars([...begun, wait])[1], 'sealed waiting 300 0.25+0.75');
  assert.deepEqual(bars([phase('planned', 500)]), ['planned running 0 0+0']);
  assert.deepEqual(bars([]), []);
});

test('the daemon’s duration outranks the clock, and a late or repeated event changes nothing', () => {
  const events = [phase('planned', 0), phase('planned', 9, 300), phase('sealed', 300), wait];
  assert.deepEqual(bars([...events, phase('planned', 0)]), bars(events));
  assert.match(bars([phase('planned', 900, 50), phase('sealed', 100)])[0] ?? '', /^planned reached 50 /);
});

test('the phase in which a transaction turned back or failed is not shown as reached', () => {
  const turned = [phase('planned', 0), phase('warming', 100), phase('aborting', 300), outcome('aborted', 400)];
  assert.deepEqual(bars(turned, 9_000), [
    'planned reached 100 0+0.25',
    'warming stopped 200 0.25+0.5',
    'aborting stopped 100 0.75+0.25',
  ]);
  assert.deepEqual(bars([phase('planned', 0), outcome('rejected', 5)]), ['planned stopped 5 0+1']);
  assert.deepEqual(bars([phase('planned', 0), outcome('unchanged', 5)]), ['planned reached 5 0+1']);
});

test('cancel is offered before the fence, and expire from warming until the route is observed', () => {
  const phases = ['queued', 'sealed', 'warming', 'incumbent-fenced', 'route-observed', 'draining', 'returning'];
  assert.deepEqual(
    phases.map((name) => withdrawalsOf({ kind: 'deploy', phase: name }).join()),
    ['cancel', 'cancel', 'cancel,expire', 'expire', 'expire', '', ''],
  );
  assert.deepEqual(withdrawalsOf({ kind: 'continuity', phase: 'candidate-started' }), ['expire']);
});
