import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknown } from '@idunn/kernel';
import { laterBy, transaction } from '../../testing/samples.ts';
import { abortOf, follow, written } from '../testing/follow.ts';
import { FOREIGN, naming, PLAN, siteIn, WELL, withLink } from '../testing/sites.ts';

const site = siteIn('tx-1');
const built = transaction({ phase: 'sealing', plan: site.plan, site });

test('I6: the intent names both directories, and follows installation and check', () => {
  const { asked, decision } = follow(built, withLink(naming('tx-b')), WELL);
  assert.deepEqual(asked, ['install-site', 'check-site tx-1 0']);
  assert.ok(decision.kind === 'persist');
  assert.deepEqual(decision.state, { phase: 'flipping', step: 'intended', site, previous: 'tx-b', carried: null });
});

test('I8: a freeze that cannot be read holds the intent back', () => {
  const { state, clock } = written(built, { ...withLink(naming('tx-b')), freeze: unknown('denied') }, WELL);
  assert.deepEqual([state.phase, clock], ['sealing', 'freeze']);
});

test('a foreign link or the deadline aborts it before the intent', () => {
  assert.equal(abortOf(built, withLink(FOREIGN), WELL), 'aborted: site-link-unexpected');
  const now = laterBy(PLAN.deadlines.materializeMs + PLAN.deadlines.sealMs);
  assert.equal(abortOf(built, { ...withLink(naming('tx-b')), now }, WELL), 'aborted: phase-deadline');
});
