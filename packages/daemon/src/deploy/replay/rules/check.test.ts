import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CheckResult } from '@idunn/authority';
import { check } from './check.ts';

const PASSED: CheckResult = { name: 'login', ending: 'exited', exitCode: 0, lastLines: [] };
const browser = (end: Pick<CheckResult, 'ending' | 'exitCode'>): CheckResult => ({
  name: 'browser',
  lastLines: ['Why.'],
  ...end,
});

function judged(...checks: CheckResult[]): string {
  const observed = { target: 'shop', pages: [], checks: ['login', 'browser'], candidate: { checks } };
  const { findings, covered } = check.judge(observed);
  return [...findings.map(({ severity, text }) => `${severity}: ${text}`), covered].filter(Boolean).join('\n');
}

test('only exit code 0 passes', () => {
  assert.equal(judged(PASSED, browser({ ending: 'exited', exitCode: 0 })), 'the checks login, browser passed');
  assert.match(judged(browser({ ending: 'exited', exitCode: 1 })), /^stop: .*browser failed with exit code 1\.$/);
  assert.match(judged(PASSED, browser({ ending: 'late' })), /^stop: .*did not end in time/);
  assert.match(judged(PASSED, browser({ ending: 'unstarted' })), /^stop: .*could not be started/);
});

test('a check that did not run stops the deployment', () => {
  assert.match(judged(PASSED, browser({ ending: 'unseen' })), /^stop: The check browser did not run.* Why\.\n/);
  assert.match(judged(), /^stop: The check login did not run.*\nstop: The check browser did not run[^\n]*$/);
});
