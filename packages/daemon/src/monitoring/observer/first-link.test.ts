import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { LinkPort } from '@idunn/authority';
import { firstLink } from './first-link.ts';

test('the wait for a starting observer ends with its link, or at the limit since the daemon’s start', async () => {
  let standing: ReturnType<LinkPort['standing']> = { kind: 'down', because: 'no socket' };
  let [nowMs, tell] = [0, (): void => undefined];
  const delays: number[] = [];
  const started = firstLink(
    { standing: () => standing, onStanding: (listener) => void (tell = listener) },
    { clock: { monotonicMs: () => nowMs }, timers: { after: (ms) => (delays.push(ms), () => undefined) } },
  );
  nowMs = 5_000;
  const waiting = started().then(() => 'over');
  tell();
  assert.equal(await Promise.race([waiting, setImmediate('waits')]), 'waits');
  standing = { kind: 'up' };
  tell();
  assert.deepEqual([await waiting, delays], ['over', [15_000]]);
});
