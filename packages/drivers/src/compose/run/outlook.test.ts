import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlookOf, type WaitingFacts } from './outlook.ts';

const BUSY: WaitingFacts = {
  waitedMs: 300_000,
  idleMs: 0,
  websiteIdleMs: 0,
  failingMs: 0,
  isBadGateway: false,
  lost: 'none',
  isOtherComingUp: false,
  awaitsOneOff: false,
};
const PROXY = { failingMs: 12_000, websiteIdleMs: 12_000, isBadGateway: true } as const;
const outlook = (facts: Partial<WaitingFacts>) => outlookOf({ ...BUSY, ...facts });

test('a start fails early if the app behind a proxy has exited, or if an idle project lacks its server', () => {
  assert.equal(outlook({ ...PROXY, lost: 'other', idleMs: 12_000 }), 'hopeless');
  assert.equal(outlook({ lost: 'server', idleMs: 30_000, isOtherComingUp: true }), 'hopeless');
});

test('an optional container that has exited does not end a slow start', () => {
  const slow = { lost: 'other', failingMs: 200_000 } as const;
  assert.equal(outlook({ lost: 'other' }), 'starting');
  assert.equal(outlook({ ...PROXY, ...slow, isOtherComingUp: true }), 'starting', 'the app migrates behind its proxy');
  assert.equal(outlook({ ...PROXY, ...slow, websiteIdleMs: 0 }), 'starting', 'proxy and app share a container');
  assert.equal(outlook({ ...PROXY, ...slow, isBadGateway: false }), 'starting', 'the app itself answers 503');
  assert.equal(outlook({ ...PROXY, ...slow }), 'stalled', 'another container is busy');
  assert.equal(outlook({ lost: 'other', idleMs: 200_000 }), 'stalled', 'a start script sleeps');
});

test('a start has stalled if it is idle or lacks its server, but not while it may be migrating', () => {
  assert.equal(outlook({}), 'starting');
  assert.equal(outlook(PROXY), 'starting');
  assert.equal(outlook({ ...PROXY, failingMs: 300_000 }), 'starting');
  assert.equal(outlook({ idleMs: 20_000 }), 'stalled');
  assert.equal(outlook({ lost: 'server' }), 'stalled');
  assert.equal(outlook({ idleMs: 200_000, awaitsOneOff: true }), 'starting');
});

test('a canary that does not come up ends its rollout, unless a one-off container still runs', () => {
  for (const late of [{ websiteIdleMs: 120_000 }, { waitedMs: 600_000 }]) {
    assert.equal(outlook({ ...late, isCanary: true }), 'hopeless');
    assert.equal(outlook({ ...late, isCanary: true, awaitsOneOff: true }), 'starting');
    assert.equal(outlook(late), 'starting');
  }
  assert.equal(outlook({ isCanary: true }), 'starting');
});
