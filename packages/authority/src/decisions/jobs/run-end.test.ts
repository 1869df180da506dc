import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { RunningRun } from '../../records/jobs.ts';
import { at, IDLE, RUNNING } from '../testing/jobs.ts';
import { ATTEMPT_LIMIT, afterEnd, type RunEnd } from './run-end.ts';

const exited = (code: number, isCutOff = false): RunEnd => ({ exit: { code, signal: null }, isCutOff, at: at(500) });
const UNSEEN: RunEnd = { exit: null, isCutOff: false, at: at(500) };

/** Outcome, duration, the attempt that waits, and the failure, after an earlier one. */
function after(end: RunEnd, running: Partial<RunningRun> = {}): readonly unknown[] {
  const { state, ended } = afterEnd({ ...IDLE, failure: 'earlier' }, { ...RUNNING, ...running }, end);
  return [ended.outcome, ended.durationMs, state.waiting?.attempt ?? null, state.failure];
}

test('only a success ends a failure, and a failed run is not repeated', () => {
  assert.deepEqual(after(exited(0)), ['succeeded', 500, null, null]);
  assert.deepEqual(after(exited(3)), ['failed', 500, null, 'job sweep failed: exit 3']);
  assert.deepEqual(after(exited(0), { stopping: 'replaced' }), ['replaced', 500, null, 'earlier']);
  assert.match(String(after(exited(0), { stopping: 'timed-out' })), /^timed-out,500,,job sweep failed: it passed/);
});

test('I10: a run that was cut off is made up whatever its exit, and so is one whose end nobody saw', () => {
  assert.deepEqual(after(exited(0, true)), ['cut-off', 500, 2, 'earlier']);
  assert.deepEqual(after(UNSEEN), ['unknown', null, 2, 'earlier']);
  assert.deepEqual(after({ ...UNSEEN, at: at(9, 'boot-2') }), ['unknown', null, 2, 'earlier']);
});

test('a start that met a closed launch is made up; any other refusal is a failure', () => {
  assert.equal(after({ refusal: refusal('join-closed', 'Closed.'), at: at(1) })[2], 2);
  const refused = after({ refusal: refusal('program-not-startable', 'No.'), at: at(1) });
  assert.deepEqual(refused, ['failed', 1, null, 'job sweep failed: program-not-startable: No.']);
});

test('a run that never gets to its end is given up as a failure', () => {
  assert.match(String(after(exited(0, true), { attempt: ATTEMPT_LIMIT })), /^cut-off,500,,.*unfinished 5 times/);
});
