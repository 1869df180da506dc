import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stateOf, whyEnded } from './state.ts';

const JOB = { ID: 'job', Version: 0, Stop: false };
const RECEIPT = { pid: 7, allocation: 'own', group: '/g' };
const RUNNING = { kind: 'running', pid: 7, run: 'own', unit: 'job', changed: null };

const event = (Type: string, ExitCode = 0, Signal = 0) => ({ Type, DisplayMessage: 'said', ExitCode, Signal });
const allocation = (ID: string, ClientStatus: string, ...Events: ReturnType<typeof event>[]) => ({
  ID,
  ClientStatus,
  TaskStates: { program: { Events } },
});

test('the program runs from its receipt on, also while the servers have no news of its node', () => {
  assert.deepEqual(stateOf(JOB, [allocation('own', 'running')], null), { kind: 'starting' });
  for (const status of ['pending', 'running', 'unknown']) {
    assert.deepEqual(stateOf(JOB, [allocation('own', status)], RECEIPT), RUNNING);
  }
});

test('I1: no later run is the program, in its allocation or in another', () => {
  const restarted = allocation('own', 'running', event('Terminated', 143, 15), event('Started'));
  assert.deepEqual(stateOf(JOB, [restarted], RECEIPT), { kind: 'ended', exit: { code: null, signal: 'SIGTERM' } });
  const replaced = [allocation('other', 'running'), allocation('own', 'failed', event('Terminated', 3))];
  assert.deepEqual(stateOf(JOB, replaced, RECEIPT), { kind: 'ended', exit: { code: 3, signal: null } });
  assert.deepEqual(stateOf(JOB, [allocation('other', 'running')], RECEIPT), { kind: 'ended', exit: null });
});

test('I10: an exit that Nomad did not see is not made up', () => {
  const unseen = allocation('own', 'failed', event('Terminated', -1));
  assert.deepEqual(stateOf(JOB, [unseen], RECEIPT), { kind: 'ended', exit: null });
});

test('a task that never started is told in the words of Nomad', () => {
  assert.equal(whyEnded([allocation('own', 'pending')]), null);
  assert.equal(
    whyEnded([allocation('own', 'failed', event('Received'), event('Driver Failure'))]),
    'Driver Failure: said',
  );
});
