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

test('D5: a new commit that would lose a protection needs consent, and the served commit needs none', () => {
  const questions = [{ consent: 'ignore:_headers', danger: 'Visitors would need no password.' }];
  const answers = { ...WELL, 'check-site': { ...WELL['check-site'], questions } };
  const evidence = withLink(naming('tx-b'));
  assert.equal(abortOf(built, evidence, answers), 'aborted: not-admitted');

  const accepted = { ...built, request: { kind: 'up', ref: null, accept: ['ignore:_headers'] } } as typeof built;
  const again = transaction({ phase: 'sealing', plan: site.plan, site: siteIn('tx-1', siteIn('tx-b').revision) });
  for (const tx of [accepted, again]) assert.equal(written(tx, evidence, answers).state.phase, 'flipping');
});
