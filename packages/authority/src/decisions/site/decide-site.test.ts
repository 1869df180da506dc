import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOW, OLD, transaction } from '../../testing/samples.ts';
import { whyNotWithdrawn } from '../operator/withdrawing.ts';
import { abortOf, follow, written } from '../testing/follow.ts';
import { flipped, flipTo, naming, siteIn, withLink } from '../testing/sites.ts';

const site = siteIn('tx-1');
const served = withLink(naming('tx-b'));

test('a cancel ends it before the intent, and is refused after it', () => {
  const withdrawal = { kind: 'cancel', operation: 'op-2', actor: 'bob', tenant: 'local', at: NOW } as const;
  const sealing = transaction({ phase: 'sealing', plan: site.plan, site }, { withdrawal });
  assert.equal(abortOf(sealing, served), 'cancelled: cancelled-by-operator');
  const flipping = transaction({ phase: 'flipping', step: 'intended', site, previous: null, carried: null });
  assert.equal(whyNotWithdrawn(flipping, 'cancel')?.code, 'too-late-to-cancel');
});

test('down withdraws a site once', () => {
  const down = transaction({ phase: 'stopping', gone: false }, { request: { kind: 'down' } });
  assert.deepEqual(follow(down, served).asked, ['withdraw-site']);
  const target = { ...flipped(flipTo('tx-b')), ...written(down, served).target };
  assert.deepEqual([follow(down, { target }).asked, written(down, { target }).result?.outcome], [[], 'unchanged']);
});

test('a service is refused while the site is up, and so is a restart', () => {
  const service = written(transaction({ phase: 'planned' }), served, { plan: { plan: OLD.plan, fetchMs: 0 } });
  assert.equal(service.result?.refusal?.code, 'target-kind-changed');
  const restart = transaction({ phase: 'planned' }, { request: { kind: 'restart' } });
  assert.equal(written(restart, served).result?.refusal?.code, 'not-a-service');
});
