import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestJson, unknown } from '@idunn/kernel';
import { evidence, laterBy, TARGET, transaction } from '../../testing/samples.ts';
import { PLAN_DEADLINE_MS } from '../steps/deadline.ts';
import { refusedWith, written } from '../testing/follow.ts';
import { FOREIGN, flipped, flipTo, naming, PLAN, siteIn, WELL, withLink } from '../testing/sites.ts';
import { readLink } from './sealing.ts';
import { checkOf } from './site-steps.ts';

const up = transaction({ phase: 'planned' });
const rollback = transaction({ phase: 'planned' }, { request: { kind: 'rollback', to: null } });
const endOf = (...given: Parameters<typeof written>): string => {
  const { state, result } = written(...given);
  return result?.refusal?.code ?? result?.outcome ?? state.phase;
};

test('up is unchanged only if link, site file and route are all as the flip left them', () => {
  const served = withLink(naming('tx-b'));
  assert.equal(endOf(up, served, WELL), 'unchanged');
  assert.equal(endOf(up, withLink(naming(null)), WELL), 'sealing');
  assert.equal(endOf(up, served, { ...WELL, 'check-site': { carry: digestJson('edited') } }), 'sealing');
  assert.equal(endOf(up, served, { ...WELL, 'serve-site': { served: 'tx-a' } }), 'sealing');
  const altered = refusedWith(checkOf(up, siteIn('tx-b')), 'release-missing');
  assert.equal(endOf(up, { ...served, answers: altered }, WELL), 'sealing');
});

test('up is refused before a build over a service, a foreign link, or at another place', () => {
  assert.equal(endOf(up, withLink(naming(null), TARGET), WELL), 'target-kind-changed');
  assert.equal(endOf(up, withLink(FOREIGN), WELL), 'site-link-unexpected');
  const plan = { ...PLAN, site: { ...PLAN.site, currentLink: '/srv/other' } };
  assert.equal(endOf(up, withLink(naming(null)), { plan: { plan, fetchMs: 0 } }), 'site-moved');
});

test('F13: a rollback is refused without an earlier release, an intact directory or the expected link', () => {
  assert.equal(endOf(rollback, withLink(naming('tx-b'), flipped(flipTo('tx-b'))), WELL), 'nothing-to-roll-back');
  assert.equal(endOf(rollback, withLink(naming('tx-a')), WELL), 'site-link-unexpected');
  const answers = refusedWith(checkOf(rollback, siteIn('tx-a')), 'release-missing');
  assert.equal(endOf(rollback, { ...withLink(naming('tx-b')), answers }, WELL), 'release-missing');
  const { state } = written(rollback, withLink(naming('tx-b')), WELL);
  assert.deepEqual(state, { phase: 'sealing', plan: digestJson(PLAN), site: siteIn('tx-a') });
});

test('a late check names the fixed limit, and no setting of the binding', () => {
  const now = laterBy(PLAN_DEADLINE_MS);
  const { result } = written(rollback, { ...withLink(naming('tx-b')), now }, WELL);
  assert.match(result?.refusal?.remedy ?? '', /idunn rollback \w+ again.* a fixed 120 s/);
  const unread = readLink(evidence({ ...withLink(unknown('denied')), now }), PLAN, now.monotonicMs).next().value;
  assert.match(JSON.stringify(unread), /Let the daemon read .* a fixed 120 s/);
});
