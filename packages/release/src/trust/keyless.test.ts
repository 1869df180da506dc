import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { refusalOf, valueOf } from '@idunn/config/testing';
import { digestBytes } from '@idunn/kernel';
import { trusting } from '../testing/trusted-package.ts';
import { judgePackage } from './judge.ts';

interface Bundle {
  readonly mediaType: string;
  readonly verificationMaterial: object;
  readonly dsseEnvelope?: { readonly payload: string };
}
/** What real cosign attached to a manifest in a real registry. */
const { manifest, root, otherRoot, bundles } = JSON.parse(
  readFileSync(join(import.meta.dirname, '../testing/fixtures/cosign.json'), 'utf8'),
) as {
  manifest: string;
  root: object;
  otherRoot: { certificateAuthorities: unknown };
  bundles: Record<'signature' | 'lookAlike' | 'sbom' | 'blob', Bundle>;
};
const [ISSUER, SUBJECT] = ['https://ci.example.org', 'https://git.example.org/acme/web/release@refs/heads/main'];

const directory = mkdtempSync(join(tmpdir(), 'idunn trüst '));
after(() => rmSync(directory, { recursive: true }));
const file = join(directory, 'trusted_root.json');

function judge(
  all: readonly Bundle[],
  more: Partial<Record<'issuer' | 'subject' | 'root' | 'text' | 'rule', string>> = {},
) {
  const { issuer = ISSUER, subject = SUBJECT, text = manifest, rule = '' } = more;
  writeFileSync(file, more.root ?? JSON.stringify(root), { mode: 0o644 });
  const policy = trusting(
    `publishers = [{ issuer = "${issuer}", subject = "${subject}" }]`,
    `trusted_root = "${file}"`,
    rule,
  );
  const referrers = all.map((one) => ({ artifactType: one.mediaType, bytes: Buffer.from(JSON.stringify(one)) }));
  const documents = { manifest: Buffer.from(text), statement: Buffer.from('{}'), provenance: Buffer.from('') };
  return judgePackage(policy, { digest: digestBytes(text), ...documents, referrers });
}

test('a signature by cosign counts, over a statement or over the manifest itself', async () => {
  for (const bundle of [bundles.signature, bundles.blob]) {
    assert.deepEqual(valueOf(await judge([bundles.lookAlike, bundle])), { publisher: `${SUBJECT} of ${ISSUER}` });
  }
});

test('issuer and subject are compared whole', async () => {
  const { code, remedy } = refusalOf(await judge([bundles.lookAlike]));
  assert.equal(code, 'publisher-untrusted');
  assert.ok(remedy.endsWith(`{ issuer = "${ISSUER}", subject = "${SUBJECT}-2" }`), remedy);
  for (const more of [
    { subject: SUBJECT.slice(8) },
    { subject: `${SUBJECT}x` },
    { subject: '.*' },
    { issuer: ISSUER.slice(0, -4) },
    { issuer: `${ISSUER}.example.net` },
  ]) {
    assert.equal(refusalOf(await judge([bundles.signature], more)).code, 'publisher-untrusted');
  }
});

test('a bundle counts for nothing under another root, for another package, or once it is changed', async () => {
  const { signature, blob, sbom } = bundles;
  const otherAuthority = JSON.stringify({ ...root, certificateAuthorities: otherRoot.certificateAuthorities });
  const unlogged = { ...signature, verificationMaterial: { ...signature.verificationMaterial, tlogEntries: [] } };
  const swapped = { ...sbom, dsseEnvelope: { ...sbom.dsseEnvelope, payload: signature.dsseEnvelope?.payload ?? '' } };
  for (const [bundle, more, reason] of [
    [signature, { root: otherAuthority }, /does not verify.*certificate/],
    [signature, { text: `${manifest} ` }, /about another package/],
    [blob, { text: `${manifest} ` }, /does not verify/],
    [unlogged, {}, /does not verify.*timestamps/],
    [swapped, {}, /does not verify/],
    [sbom, {}, /signed the package\.$/],
  ] as const) {
    assert.match(refusalOf(await judge([bundle], more)).reason, reason);
  }
});

test('an SBOM that npm wrote and cosign attested is held to the rules', async () => {
  const under = (purl: string) => judge([bundles.signature, bundles.sbom], { rule: `sbom.forbidden = ["${purl}"]` });
  assert.match(valueOf(await under('pkg:npm/@acme/inner@1.0.0')).sbom ?? '', /^3 components, signed by https/);
  assert.match(refusalOf(await under('pkg:npm/@acme/inner@2.0.0')).reason, /lists pkg:npm\/%40acme\/inner@2.0.0/);
});

test('a trusted root that cannot be used is no verdict on the package', async () => {
  for (const [text, reason] of [['<html>', /no JSON/] as const, ['{}', /no certificate authority/] as const]) {
    const { code, reason: told } = refusalOf(await judge([bundles.signature], { root: text }));
    assert.equal(code, 'trusted-root-unreadable');
    assert.match(told, reason);
  }
  chmodSync(file, 0o666);
  assert.match(refusalOf(await judge([bundles.signature])).reason, /writable by everybody/);
});
