import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes, seen, unknown } from '@idunn/kernel';
import {
  aLocal,
  aMemory,
  aTenure,
  atHome,
  COPY,
  claimOf,
  evidence,
  failed,
  gist,
  RELEASE,
  RELEASED,
} from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { arrive, decideArriving, decideInstalling, successorOf, TAKES_LIMIT, withRelease } from './arriving.ts';

const claim = aClaim('shop', 'a', { stamp: 2, settled: false, source: RELEASED, attempts: 1 });
const installed = { mark: { stamp: 2, marker: null, release: RELEASE }, bytes: 1, fetched: false };

test('R5: exactly the released copy is put in place, and after three refusals the claim goes back', () => {
  const request = { stamp: 2, copy: COPY, marker: 'marker', released: true, release: RELEASE };
  assert.deepEqual(decideInstalling(evidence(claim), claim), { kind: 'install', request });
  const open = claimOf(decideInstalling(evidence(claim, { memory: aMemory(failed('install', 3)) }), claim));
  assert.deepEqual([open?.home, open?.next, open?.avoid, open?.source], [null, 'b', ['a'], RELEASED]);
});

test('a tenure begins with what the records of the machine say, so it waits until they can be read', () => {
  const memory = aMemory({ done: { installed } });
  const begun = decideInstalling(
    evidence(claim, { memory, local: aLocal({ state: 'stopped', wanted: 'down' }) }),
    claim,
  );
  assert.deepEqual(begun, { kind: 'record', tenure: aTenure('arriving', claim, { ran: false, found: 'down' }) });
  assert.equal(gist(decideInstalling(evidence(claim, { memory, local: unknown('unread') }), claim)), 'idle');
});

test('after a reboot the last tenure goes on, unless it had ended', () => {
  const rebooted = { ...claim, source: { ...RELEASED, how: 'rebooted', from: 'a' } } as const;
  const after = (phase: 'serving' | 'gone'): unknown => {
    const tenure = aTenure(phase, aClaim('shop', 'a'), { run: 'a-0' });
    const decision = decideInstalling(
      evidence(rebooted, { tenure, memory: aMemory({ done: { installed } }) }),
      rebooted,
    );
    return decision.kind === 'record' && [decision.tenure.phase, decision.tenure.ran];
  };
  assert.deepEqual(after('serving'), ['serving', true]);
  assert.deepEqual(after('gone'), ['arriving', false]);
});

test('the release that wrote last starts first, then the claim’s; a service that is down does not start', () => {
  const newer = digestBytes('newer');
  const started = (tried: readonly (typeof newer)[], of = claim): unknown => {
    const e = atHome(of, { mark: seen({ stamp: 2, marker: null, release: newer }), memory: aMemory({ tried }) });
    const decision = decideArriving(e, aTenure('arriving', of), of);
    return decision.kind === 'arrive' ? decision.release : gist(decision);
  };
  assert.deepEqual([started([]), started([newer]), started([newer, RELEASE])], [newer, RELEASE, 'record serving']);
  assert.equal(started([], { ...claim, wanted: 'down' }), 'record serving');
});

test('after three takes a service stays where it is', () => {
  assert.equal(successorOf(evidence(claim), claim), 'b');
  assert.equal(successorOf(evidence(claim), { ...claim, attempts: TAKES_LIMIT }), null);
});

test('only the first start of a move has a short deadline, which comes from the same release', () => {
  const measured = { ...claim, startMs: 100 };
  const withinMs = (of: typeof claim, memory = aMemory({})): unknown => {
    const action = arrive(evidence(of, { memory }), of, of.release);
    return action.kind === 'arrive' && action.withinMs;
  };
  assert.equal(withinMs(withRelease(measured, measured.release)), 15_000);
  assert.equal(withinMs(withRelease(measured, digestBytes('slower'))), 60_000);
  assert.equal(withinMs({ ...measured, attempts: 2 }), 600_000);
  assert.equal(withinMs({ ...measured, source: { ...RELEASED, from: 'a' } }), 600_000);
  assert.equal(withinMs(measured, aMemory(failed('arrive', 1))), 600_000);
});
