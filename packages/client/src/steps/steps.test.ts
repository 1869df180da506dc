import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventAnswer, TransactionAnswer } from '@idunn/schemas';
import { copyUnderWay, stepsOf, visitorsOf } from './steps.ts';

const at = (ms: number): string => new Date(ms).toISOString();
const LOG = ['the rehearsal on a copy of the state', 'real requests on a copy'].map(
  (what, index) => ({ event: 'wait', wait: { what, since: at(110 + index) } }) as EventAnswer,
);

function ended(outcome: string, later: readonly string[], note: string | null = null): TransactionAnswer {
  const phases = ['planned', 'sealed', ...later].map((phase, index) => ({
    phase,
    at: at(index * 100),
    note: index === 2 ? note : null,
  }));
  const result = { outcome, incarnation: 'old', requests: { measured: false }, refusal: null };
  return { phases, result, since: at(900), waitingOn: null } as unknown as TransactionAnswer;
}

test('real requests get a tick only if they were tried, and none failed', () => {
  const stateAfter = (note: string) =>
    stepsOf(ended('admitted', ['expected-published'], note), LOG).find(({ name }) => name === 'real requests')?.state;
  assert.equal(stateAfter('tried 4 real requests on the copy; expected pause 1 s'), 'passed');
  assert.equal(stateAfter('tried 4 real requests on the copy, and 1 failed'), 'warned');
  assert.equal(stateAfter('real requests not tried: it has no log'), 'not run');
});

test('without its log, a deployment claims no trial', () => {
  const steps = stepsOf(ended('admitted', ['expected-published', 'route-published']), []);
  assert.deepEqual(
    steps.map(({ name }) => name),
    ['build', 'start', 'switch'],
  );
});

test('visitors count as spared only if nothing started', () => {
  const visitors = (tx: TransactionAnswer) => visitorsOf(tx, stepsOf(tx, LOG));
  assert.equal(visitors(ended('aborted', ['aborting']))?.wereUnaffected, true);
  assert.equal(visitors(ended('aborted', ['warming', 'aborting']))?.wereUnaffected, false);
  assert.match(visitors(ended('rolled-back', ['incumbent-fenced', 'returning']))?.text ?? '', /some may have failed/);
});

const line = (ms: number, step: string, text: string) => ({ event: 'progress', at: at(ms), step, text }) as EventAnswer;

test('a rehearsal that was left out gets no tick before its findings arrive', () => {
  const running = { ...ended('admitted', ['expected-published']), result: null };
  const step = stepsOf(running, [...LOG, line(110, 'trial', 'not tried')]).find(({ name }) => name === 'rehearsal');
  assert.deepEqual([step?.state, step?.facts], ['not run', []]);
});

test('a reused build gets no tick, and a passed trial shows no refused connections', () => {
  const tx = ended('admitted', ['expected-published']);
  const lines = [line(101, 'cache', 'reused the build: x'), line(110, 'health check', 'ECONNREFUSED')];
  const [build, trial] = stepsOf(tx, [...LOG, ...lines]);
  assert.deepEqual([build?.state, trial?.state, trial?.output], ['not run', 'passed', []]);
  assert.equal(stepsOf(tx, [line(101, 'install', 'npm ci')], true)[0]?.state, 'passed');
});

test('a copy is under way until anything else happens', () => {
  const copying = line(1, 'progress', 'copying the data, 7 MiB so far');
  assert.equal(copyUnderWay([line(0, 'trial', 'copying the data'), copying]), 'copying the data, 7 MiB so far');
  assert.equal(copyUnderWay([line(2, 'trial', 'sending real requests'), copying]), null);
});
