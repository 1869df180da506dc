import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IssuedCertificate, OrderFailure } from '@idunn/drivers';
import { type NameFacts, scheduleOf } from './schedule.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const directory = 'https://ca.example/dir';

const issued = (lifetimeMs: number, more: Partial<IssuedCertificate> = {}): IssuedCertificate => ({
  file: 'certificate.pem',
  serial: 'AB0000',
  validFromMs: 0,
  expiresAtMs: lifetimeMs,
  origin: { directory, challenge: 'http-01', atMs: 0 },
  ...more,
});
const failed = (atMs: number, count: number, more: Partial<OrderFailure> = {}): OrderFailure => ({
  code: 'certificate-name-unproven',
  reason: 'no',
  notBeforeMs: null,
  directory,
  atMs,
  count,
  ...more,
});
const at = (nowMs: number, facts: Partial<NameFacts>) =>
  scheduleOf(
    { certificate: null, failure: null, openOrder: null, directory, hasRedirect: true, isAsked: false, ...facts },
    nowMs,
  );

/** The times of the tries from the first on, while all of them fail. */
function tries(certificate: IssuedCertificate | null, untilMs: number): { atMs: number; validations: number }[] {
  const all = [];
  for (let next = at(0, { certificate }); next.atMs < untilMs;) {
    all.push({ atMs: next.atMs, validations: next.challenges.length });
    next = at(next.atMs, { certificate, failure: failed(next.atMs, all.length) });
  }
  return all;
}

test('a name without a valid certificate is due at once', () => {
  assert.equal(at(5, {}).atMs, 5);
  const expired = at(DAY_MS, { certificate: issued(DAY_MS) });
  assert.deepEqual([expired.atMs, expired.isValid], [DAY_MS, false]);
});

test('a renewal falls between 60% and two thirds of any lifetime, by the serial number', () => {
  for (const lifetimeMs of [30_000, 6 * DAY_MS, 90 * DAY_MS]) {
    const shares = ['0000', '8000', 'FFFF'].map(
      (serial) => at(1, { certificate: issued(lifetimeMs, { serial }) }).atMs / lifetimeMs,
    );
    assert.deepEqual(
      shares.map((share) => share.toFixed(3)),
      ['0.600', '0.633', '0.667'],
    );
  }
});

test('a backdated certificate is not due on arrival', () => {
  assert.equal(at(0, { certificate: issued(10 * MINUTE_MS, { validFromMs: -HOUR_MS }) }).atMs, 6 * MINUTE_MS);
});

test('a name that never validates fails five validations in its first hour, and later four a day', () => {
  const all = tries(null, 10 * DAY_MS);
  const within = (fromMs: number, toMs: number): number =>
    all.filter(({ atMs }) => atMs >= fromMs && atMs < toMs).reduce((sum, { validations }) => sum + validations, 0);
  assert.equal(within(0, HOUR_MS), 5);
  assert.equal(within(5 * DAY_MS, 6 * DAY_MS), 4);
});

test('a certificate of any lifetime gets several tries before it expires', () => {
  for (const lifetimeMs of [30_000, HOUR_MS, DAY_MS, 6 * DAY_MS, 90 * DAY_MS]) {
    assert.ok(tries(issued(lifetimeMs, { serial: 'FFFF' }), lifetimeMs).length >= 7, `${lifetimeMs} ms`);
  }
});

test('the back-off has jitter, and a clock that was set back does not prolong it', () => {
  assert.equal(at(500, { failure: failed(500, 1) }).atMs, 500 + 5.5 * MINUTE_MS);
  assert.equal(at(0, { failure: failed(DAY_MS, 9) }).atMs, 0);
});

test('an operator skips the back-off, but not Retry-After', () => {
  assert.equal(at(1, { failure: failed(0, 9), isAsked: true }).atMs, 1);
  const failure = failed(0, 1, { code: 'certificate-rate-limited', notBeforeMs: DAY_MS });
  for (const isAsked of [false, true]) assert.equal(at(1, { failure, isAsked }).atMs, DAY_MS);
});

test('another authority makes a certificate due, and what the former one said no longer counts', () => {
  const facts = { certificate: issued(DAY_MS), failure: failed(0, 3, { notBeforeMs: HOUR_MS }) };
  const moved = at(1, { ...facts, directory: 'https://other.example/dir' });
  assert.deepEqual([moved.atMs, moved.failure, moved.isValid], [1, null, true]);
  assert.equal(at(1, { certificate: issued(DAY_MS), directory: '' }).atMs, 0.6 * DAY_MS);
});

test('the first failure at another authority is an incident: the former one may have been for trials', () => {
  const other = 'https://other.example/dir';
  const facts = { certificate: issued(DAY_MS), directory: other, failure: failed(0, 1, { directory: other }) };
  assert.equal(at(1, facts).isIncident, true);
});

test('I7: a staging authority replaces no certificate before its time, and its own are replaced at once', () => {
  const staging = 'https://acme-staging-v02.api.letsencrypt.org/directory';
  assert.equal(at(1, { certificate: issued(DAY_MS), directory: staging }).atMs, 0.6 * DAY_MS);
  const origin = { directory: staging, challenge: 'http-01', atMs: 0 } as const;
  assert.equal(at(1, { certificate: issued(DAY_MS, { origin }) }).atMs, 1);
});

test('I6: an interrupted order is completed at once; one that failed waits', () => {
  const facts = { certificate: issued(DAY_MS), openOrder: directory };
  assert.equal(at(1, facts).atMs, 1);
  assert.equal(at(1, { ...facts, failure: failed(0, 1) }).atMs, 0.6 * DAY_MS);
  assert.equal(at(1, { ...facts, openOrder: 'https://other.example/dir' }).atMs, 0.6 * DAY_MS);
});

test('the second failure of a due renewal is an incident; the first only without a certificate, or when held', () => {
  const certificate = issued(90 * DAY_MS);
  const dueMs = 54 * DAY_MS;
  assert.equal(at(dueMs, { certificate, failure: failed(dueMs, 1) }).isIncident, false);
  assert.equal(at(dueMs, { certificate, failure: failed(dueMs, 2) }).isIncident, true);
  assert.equal(at(dueMs, { certificate, failure: failed(dueMs, 1, { notBeforeMs: 60 * DAY_MS }) }).isIncident, true);
  const busy = failed(dueMs, 1, { notBeforeMs: dueMs + 60_000 });
  assert.equal(at(dueMs, { certificate, failure: busy }).isIncident, false);
  assert.equal(at(dueMs, { certificate, failure: { ...busy, code: 'certificate-rate-limited' } }).isIncident, true);
  assert.equal(at(0, { failure: failed(0, 1) }).isIncident, true);
  assert.equal(at(DAY_MS, { certificate, failure: failed(DAY_MS, 2) }).isIncident, false);
});

test('the challenge that worked comes first, and retries of a failed validation take turns', () => {
  assert.deepEqual(at(0, { hasRedirect: false }).challenges, ['tls-alpn-01']);
  const certificate = issued(DAY_MS, { origin: { directory, challenge: 'tls-alpn-01', atMs: 0 } });
  assert.deepEqual(at(0, { certificate }).challenges, ['tls-alpn-01', 'http-01']);
  assert.deepEqual(
    [1, 2, 3].flatMap((count) => at(0, { failure: failed(0, count) }).challenges),
    ['http-01', 'tls-alpn-01', 'http-01'],
  );
});
