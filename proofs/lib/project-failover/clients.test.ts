import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Exchange, staleAnswers } from './clients.ts';

const by = (instance: string, sentMs: number, answeredMs: number): Exchange => ({
  write: 'w1',
  sentMs,
  answeredMs,
  instance,
  failure: null,
});

test('an old process may finish a request, but not take one after its successor has answered', () => {
  const handover = [by('old', 1, 2), by('new', 3, 5), by('old', 4, 6)];
  assert.equal(staleAnswers(handover), 0);
  assert.equal(staleAnswers([...handover, by('old', 7, 8)]), 1);
});
