import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlannedStep } from '@idunn/config';
import { type Finished, judge, quotesNote } from './judge.ts';

test('a note counts as quoted only if the user sees it', () => {
  const note = 'Its memory limit was reached.';
  const failed: Finished = {
    step: { id: 'build' } as PlannedStep,
    report: { durationMs: 1, outputBytes: 0, contacted: [] },
    verdict: null,
    code: 137,
    by: null,
    error: null,
    stuck: false,
    note,
    log: 'build.log',
    lastLines: [],
  };
  const changes: Partial<Finished>[] = [
    {},
    { code: 0 },
    { stuck: true },
    { verdict: 'timed-out' },
    { error: 'ENOENT' },
  ];
  for (const change of changes) {
    const outcome = judge({ ...failed, ...change });
    assert.equal(quotesNote(outcome), JSON.stringify(outcome).includes(note), JSON.stringify(change));
  }
});
