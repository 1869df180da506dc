// Lets small data stand for data that is too large to count.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { CountedPlace } from '@idunn/authority';
import { FULL_COUNT_MS } from '../tally.ts';

/** The time for full counts is up as soon as they begin. No other limit ever ends. */
export function endFullCountsAtOnce(t: TestContext): void {
  t.mock.method(AbortSignal, 'timeout', (ms: number) =>
    ms === FULL_COUNT_MS ? AbortSignal.abort() : new AbortController().signal,
  );
}

/** Fails unless both sizes are estimates with bounds. */
export function isSurelySmaller(place: CountedPlace | undefined, name: string): boolean {
  const [before, after] = [place?.before, place?.after].map((sizes) => sizes?.find((one) => one.name === name)?.bounds);
  assert.ok(before && after, JSON.stringify(place));
  return after.most < before.least;
}
