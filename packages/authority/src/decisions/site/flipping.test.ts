import assert from 'node:assert/strict';
import { test } from 'node:test';
import { laterBy, transaction } from '../../testing/samples.ts';
import { abortOf, follow, refusedWith, written } from '../testing/follow.ts';
import { CARRIED, FOREIGN, naming, siteIn, WELL, withLink } from '../testing/sites.ts';
import { FLIP_PATIENCE_MS } from './flipping.ts';

const site = siteIn('tx-1');
const at = (step: 'intended' | 'renamed' | 'observed') =>
  transaction({ phase: 'flipping', step, site, previous: 'tx-b', carried: step === 'intended' ? null : CARRIED });

test('a refused flip aborts only while the link is as it was', () => {
  const answers = refusedWith({ kind: 'flip-site', site }, 'release-missing');
  assert.equal(abortOf(at('intended'), { ...withLink(naming('tx-b')), answers }, WELL), 'aborted: release-missing');
  assert.equal(follow(at('intended'), { ...withLink(naming('tx-1')), answers }, WELL).decision.kind, 'wait');
});

test('F19: the flip is recorded once the route answers from it, and not before', () => {
  assert.equal(follow(at('renamed'), withLink(naming('tx-1')), WELL).decision.kind, 'wait');
  const { target } = written(at('renamed'), withLink(naming('tx-1')), { 'serve-site': { served: 'tx-1' } });
  assert.deepEqual([target?.flips?.[0]?.directory, target?.flips?.[0]?.carried], ['tx-1', CARRIED]);
});

test('a replaced link is waited on with the fix, ever more slowly, and then given up', () => {
  const pauseAfter = (ms: number): number => {
    const { decision } = follow(at('renamed'), { ...withLink(FOREIGN), now: laterBy(ms) });
    assert.ok(
      decision.kind === 'wait' && /is a directory/.test(decision.what) && /^move .* away/.test(decision.remedy),
    );
    return (decision.wakeAtMs ?? 0) - laterBy(ms).monotonicMs;
  };
  assert.deepEqual([0, 4_000, 100_000].map(pauseAfter), [50, 1_000, 5_000]);
  const { result, leaves } = written(at('renamed'), { ...withLink(FOREIGN), now: laterBy(FLIP_PATIENCE_MS) });
  assert.deepEqual(
    [result?.outcome, result?.refusal?.code, leaves],
    ['operator-required', 'site-flip-unfinished', 'end'],
  );
});
