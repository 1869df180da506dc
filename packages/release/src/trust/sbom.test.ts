import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalOf, valueOf } from '@idunn/config/testing';
import { digestBytes } from '@idunn/kernel';
import { keyOf } from '../testing/trusted-package.ts';
import { makeReferrers, readSbomFile, SBOM_PREDICATE } from './attestation.ts';
import { checkSbom } from './sbom.ts';

const HEAD = { bomFormat: 'CycloneDX', specVersion: '1.6' };
const signer = { key: 'K' };

function forbids(rule: string, document: object): boolean {
  const verified = [{ signer, predicateType: SBOM_PREDICATE, predicate: { ...HEAD, ...document } }];
  const outcome = checkSbom({ required: true, forbidden: [rule] }, [signer], { verified, ignored: [] }, 'it');
  if (!outcome.ok) assert.equal(outcome.refusal.code, 'sbom-forbidden');
  return !outcome.ok;
}

test('a rule meets a component however its purl is spelled, and meets no other', () => {
  for (const [rule, purl, expected] of [
    ['pkg:npm/@acme/a@1.0.0', 'pkg:npm/%40acme/a@1.0.0', true],
    ['pkg:npm/%40acme/a', 'pkg:npm/@acme/a@2.0.0', true],
    ['pkg:npm/@acme/a', 'pkg:NPM/%40acme%2Fa@2.0.0', true],
    ['pkg:npm/a@1.0.0', 'pkg:npm/a@1.0.0?vcs_url=git%2Bssh%3A%2F%2Fgit%40example.org%2Fa.git%23abc', true],
    ['pkg:npm/a@1.0.0', 'pkg://npm/a@1.0.0?vcs_url=git+ssh://git@example.org/a.git#lib/b', true],
    ['pkg:deb/debian/xz@1:5.6.0+b1', 'pkg:deb/debian/xz@1%3A5.6.0%2Bb1?arch=amd64&distro=debian-13', true],
    ['pkg:deb/debian/xz?arch=arm64', 'pkg:deb/debian/xz@5?arch=amd64', false],
    ['pkg:deb/debian/xz?arch=arm64', 'pkg:deb/debian/xz@5', true],
    ['pkg:pypi/Zope_Interface', 'pkg:pypi/zope.interface@6.0', true],
    ['pkg:golang/github.com/Acme/A@v1.2.3', 'pkg:golang/github.com/acme/a@v1.2.3?type=module', true],
    ['pkg:npm/a@1.0.0', 'pkg:npm/a', true],
    ['pkg:npm/a@1.0.0', 'pkg:npm/a@1.0.01', false],
    ['pkg:npm/a', 'pkg:npm/ab@1', false],
    ['pkg:npm/a', 'pkg:npm/%40acme/a@1', false],
    ['pkg:npm/a', 'pkg:pypi/a@1', false],
  ] as const) {
    assert.equal(forbids(rule, { components: [{ purl }] }), expected, `${rule} and ${purl}`);
  }
  assert.equal(forbids('pkg:npm/a@1', { components: [{ purl: 'pkg:npm/a', version: '2' }] }), false);
});

test('components are found at any depth, and beneath the product', () => {
  let deep: object = { purl: 'pkg:npm/a@1' };
  for (let depth = 0; depth < 20_000; depth += 1) deep = { components: [deep] };
  assert.ok(forbids('pkg:npm/a', deep));
  assert.ok(forbids('pkg:npm/a', { metadata: { component: { components: [{ purl: 'pkg:npm/a@1' }] } } }));
  assert.ok(!forbids('pkg:npm/a', { components: null, metadata: { tools: { components: [{ purl: 'pkg:npm/a' }] } } }));
});

test('a file as an editor saves it is read, and any other is refused with its cause', () => {
  const text = JSON.stringify(HEAD, null, 2).replaceAll('\n', '\r\n');
  assert.deepEqual(valueOf(readSbomFile(Buffer.from(`\ufeff${text}`))), HEAD);
  for (const [document, reason] of [
    ['<bom/>', /no JSON in line 1/],
    ['{"spdxVersion":"SPDX-2.3"}', /no CycloneDX/],
    [JSON.stringify({ ...HEAD, components: [{ purl: 'npm/a@1' }] }), /"npm\/a@1"/],
    [JSON.stringify({ ...HEAD, components: [{ components: {} }] }), /a component that cannot be read/],
    [JSON.stringify({ ...HEAD, note: 'x'.repeat(3_200_000) }), /the limit is 4194304/],
  ] as const) {
    assert.match(refusalOf(makeReferrers(digestBytes(''), keyOf(1), Buffer.from(document))).reason, reason);
  }
});
