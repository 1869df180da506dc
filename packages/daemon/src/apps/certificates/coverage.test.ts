import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IssuedCertificate, OrderFailure } from '@idunn/drivers';
import { coverageOf } from './coverage.ts';

function until(expiresAtMs: number, directory = 'https://ca.example/'): IssuedCertificate {
  const dnsOrigin = { directory, challenge: 'dns-01', atMs: 0 } as const;
  return { file: '', serial: String(expiresAtMs), validFromMs: 0, expiresAtMs, origin: null, dnsOrigin };
}
const failure = { code: 'certificate-refused' } as OrderFailure;

test('a name takes its wildcard, unless its own certificate is better', () => {
  const wildcard = { certificate: until(90), failure: null };
  const coverages = [null, until(50), until(90), until(99)].map((own) => coverageOf(wildcard, own, 10));
  assert.deepEqual(coverages, ['copy', 'copy', 'covered', 'own']);
  assert.equal(coverageOf({ ...wildcard, certificate: until(90, 'https://staging.example/') }, until(50), 10), 'own');
});

test('a wildcard that fails leaves no name without a certificate', () => {
  assert.equal(coverageOf({ certificate: null, failure: null }, null, 10), 'own');
  assert.equal(coverageOf({ certificate: null, failure }, null, 10), 'own');
  assert.equal(coverageOf({ certificate: until(90), failure }, until(90), 70), 'covered');
  assert.equal(coverageOf({ certificate: until(90), failure }, until(90), 82), 'own');
});
