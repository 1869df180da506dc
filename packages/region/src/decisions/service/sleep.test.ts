import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORMAT_3, FORMAT_4 } from '../../model/member.ts';
import { aLocal, aTenure, atHome, evidence, RELEASED } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { asleepHere, asleepOnLastHome, hasAwakeClient } from './sleep.ts';

const ASLEEP = { asleep: true } as const;
const floor = FORMAT_4;

test('a home says that its service sleeps, but not once it wakes, and not to an older member', () => {
  const claim = aClaim('shop', 'a');
  const said = (sleep: 'asleep' | 'waking', format: number) =>
    asleepHere(atHome(claim, { floor: format, local: aLocal({ sleep }) }), claim);
  assert.deepEqual([said('asleep', floor), said('waking', floor), said('asleep', FORMAT_3)], [ASLEEP, {}, {}]);
});

test('the last beat of a home that has ended counts before the way in which the service came there', () => {
  const claim = aClaim('shop', 'b', { settled: false, source: { ...RELEASED, ...ASLEEP } });
  const hosted = { service: 'shop', stamp: 1, claim: 'w', state: 'serving', sending: null, arrival: null } as const;
  const peers = [aPeer('a'), aPeer('b', { beat: { services: [hosted] } })];
  assert.deepEqual(asleepOnLastHome(evidence(claim, { floor }), claim), ASLEEP);
  assert.deepEqual(asleepOnLastHome(evidence(claim, { floor, peers }), claim), {});
});

test('a server may arrive asleep only if its app has', () => {
  const [app, server] = [aClaim('shop', 'a', { needs: { beside: ['db'] } }), aClaim('db', 'a')];
  const isNeeded = (more: { asleep?: true }): boolean => {
    const siblings = [evidence(app, { floor, tenure: aTenure('arriving', app, more) })];
    return hasAwakeClient(evidence(server, { claims: [app, server], siblings }), server);
  };
  assert.deepEqual([isNeeded({}), isNeeded(ASLEEP)], [true, false]);
});
