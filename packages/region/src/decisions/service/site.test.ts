import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { aLocal, aMemory, atHome, evidence, failed, gist, RELEASE } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { decideSiteCopy, servedHere, servedSiteOf } from './site.ts';

const SITE = aClaim('docs', 'b', { needs: { isSite: true, warmCopies: 0 } });
const CURRENT = { siteCopy: { release: RELEASE, isServed: true } };
const OLD = { siteCopy: { release: digestBytes('old'), isServed: true } };

test('every member installs and serves the claim’s release, and serves no other meanwhile', () => {
  assert.equal(gist(decideSiteCopy(evidence(SITE, { memory: aMemory({ prepared: null }) }), SITE)), 'prepare');
  assert.equal(gist(decideSiteCopy(evidence(SITE, OLD), SITE)), 'serve-site');
  assert.equal(decideSiteCopy(evidence(SITE, CURRENT), SITE), null);
  assert.deepEqual([servedHere(evidence(SITE, OLD), SITE), servedHere(evidence(SITE, CURRENT), SITE)], [null, RELEASE]);
});

test('a copy that fails is reported, and does not keep the member from other steps', () => {
  const e = evidence(SITE, { memory: aMemory(failed('serve-site')), resting: ['serve-site'] });
  assert.deepEqual([decideSiteCopy(e, SITE), servedSiteOf(e)?.problem], [null, 'It was refused.']);
});

test('the copy goes when the site is down, removed or a service, and once its new home has arrived', () => {
  const service = aClaim('docs', 'b');
  for (const claim of [{ ...SITE, wanted: 'down' }, { ...SITE, home: null, wanted: 'removed' }, service] as const) {
    assert.equal(gist(decideSiteCopy(evidence(claim, CURRENT), claim)), 'drop-site');
    assert.equal(servedHere(evidence(claim, CURRENT), claim), null);
  }
  const taken = aClaim('docs', 'a', { needs: { isSite: true } });
  assert.equal(decideSiteCopy(evidence(taken, CURRENT), taken), null);
  assert.equal(gist(decideSiteCopy(atHome(taken, CURRENT), taken)), 'drop-site');
});

test('a home reports its site as down before the bucket records that', () => {
  const claim = aClaim('docs', 'a', { needs: { isSite: true } });
  assert.equal(servedHere(atHome(claim), claim), RELEASE);
  assert.equal(servedHere(atHome(claim, { local: aLocal({ state: 'stopped', wanted: 'down' }) }), claim), null);
});
