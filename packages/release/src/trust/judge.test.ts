import assert from 'node:assert/strict';
import { test } from 'node:test';
import { examplePlan, faultLines, refusalOf, valueOf } from '@idunn/config/testing';
import type { Outcome } from '@idunn/kernel';
import { builderIdOf } from '../seal/provenance.ts';
import { keyOf, packageOf, parseTrust, publicOf, signedAlso, trusting } from '../testing/trusted-package.ts';
import { makeReferrers } from './attestation.ts';
import { judgeOwnBuild, judgePackage } from './judge.ts';

const plan = examplePlan();
const [builder, publisher, stranger] = [keyOf(1), keyOf(2), keyOf(3)];
const id = builderIdOf(plan);
const pushed = packageOf(plan, builder);
const published = signedAlso(pushed, publisher);
const BUILDERS = `builders = [{ id = "${id}", key = "${publicOf(builder)}" }]`;
const PUBLISHERS = `publishers = [{ key = "${publicOf(publisher)}" }]`;
const ORIGIN = [`sources = ["${plan.source.origin}"]`, 'refs = ["refs/heads/main"]'];
const bom = (...purls: string[]) => ({
  bomFormat: 'CycloneDX',
  specVersion: '1.5',
  components: purls.map((purl) => ({ purl })),
});
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'passes' : outcome.refusal.code);

test('a package that meets every rule gives the facts of every check', async () => {
  const policy = trusting(PUBLISHERS, BUILDERS, ...ORIGIN, 'sbom = {}');
  assert.deepEqual(valueOf(await judgePackage(policy, signedAlso(pushed, publisher, bom('pkg:npm/a@1')))), {
    publisher: `key ${publicOf(publisher)}`,
    builder: id,
    source: plan.source.origin,
    ref: 'refs/heads/main',
    sbom: `1 components, signed by key ${publicOf(publisher)}`,
  });
});

test('what no rule verified is no fact', async () => {
  assert.deepEqual(Object.keys(valueOf(await judgePackage(trusting(PUBLISHERS), published))), ['publisher']);
});

test('the entry that a refusal prints makes the package pass', async () => {
  for (const policy of [null, { name: 'web' }, trusting(), trusting(...ORIGIN)]) {
    const { code, remedy } = refusalOf(await judgePackage(policy, pushed));
    assert.equal(code, 'trust-missing');
    valueOf(await judgePackage(trusting(`builders = [${/\{.*\}/.exec(remedy)?.[0]}]`), pushed));
  }
  const { code, remedy } = refusalOf(await judgePackage(trusting(PUBLISHERS), signedAlso(pushed, stranger)));
  assert.equal(code, 'publisher-untrusted');
  assert.ok(remedy.includes(`{ key = "${publicOf(stranger)}" }`), remedy);
});

test('a signature counts only for its own package, by its own key, and only as what it says', async () => {
  const other = signedAlso(packageOf(plan, builder, { tenant: 'other' }), publisher);
  const [signature, attestation] = valueOf(makeReferrers(pushed.digest, publisher, Buffer.from(JSON.stringify(bom()))));
  const renamed = signedAlso(pushed, stranger).referrers.map(({ artifactType, bytes }) => ({
    artifactType,
    bytes: Buffer.from(Buffer.from(bytes).toString().replace(publicOf(stranger), publicOf(publisher))),
  }));
  assert.ok(signature !== undefined && attestation !== undefined);
  const junk = { ...signature, bytes: Buffer.from('{') };
  for (const [referrers, reason] of [
    [other.referrers, /about another package/],
    [renamed, /does not verify/],
    [[attestation], /signed the package\.$/],
    [[junk], /cannot be read/],
  ] as const) {
    assert.match(refusalOf(await judgePackage(trusting(PUBLISHERS), { ...pushed, referrers })).reason, reason);
  }
  valueOf(await judgePackage(trusting(PUBLISHERS), { ...pushed, referrers: [junk, ...renamed, signature] }));
});

test('a provenance counts only if the key of the builder that it names signed it', async () => {
  const both = BUILDERS.replace(']', `, { id = "other", key = "${publicOf(stranger)}" }]`);
  const { code, reason } = refusalOf(await judgePackage(trusting(both), packageOf(plan, stranger)));
  assert.equal(code, 'builder-untrusted');
  assert.match(reason, /no key that policies\/web.toml gives for it/);
  // A publisher's word does not make the provenance true.
  assert.equal(codeOf(await judgePackage(trusting(PUBLISHERS, ...ORIGIN), published)), 'builder-untrusted');
});

test('documents of different builds do not make a package', async () => {
  const later = packageOf({ ...plan, source: { ...plan.source, commit: '9'.repeat(40) } }, builder);
  const policy = trusting(BUILDERS);
  for (const [held, code] of [
    [{ ...pushed, provenance: later.provenance }, 'provenance-invalid'],
    [packageOf(plan, builder, { provenance: later.provenance }), 'provenance-invalid'],
    [packageOf(plan, stranger, { provenance: pushed.provenance }), 'provenance-invalid'],
    [packageOf(plan, builder, { provenance: Buffer.from('[]') }), 'provenance-invalid'],
    [{ ...pushed, statement: later.statement }, 'package-altered'],
    [{ ...later, digest: pushed.digest }, 'package-altered'],
  ] as const) {
    assert.equal(codeOf(await judgePackage(policy, held)), code);
  }
});

test('sources and refs are compared whole, of a package and of a build made here', async () => {
  const { origin } = plan.source;
  for (const rule of [
    `sources = ["${origin.slice(0, -4)}"]`,
    `sources = ["${origin}x"]`,
    'refs = ["refs/heads/mai"]',
  ]) {
    assert.equal(codeOf(await judgePackage(trusting(BUILDERS, rule), pushed)), 'source-untrusted');
    assert.equal(codeOf(judgeOwnBuild(trusting(rule), plan)), 'source-untrusted');
  }
  assert.deepEqual(valueOf(judgeOwnBuild(trusting(PUBLISHERS, ...ORIGIN), plan)), {
    builder: id,
    source: origin,
    ref: 'refs/heads/main',
  });
});

test('a rule that a build cannot be held to refuses it', async () => {
  const prebuilt = { ...plan, prebuilt: { artifacts: [] } } as unknown as typeof plan;
  assert.equal(codeOf(judgeOwnBuild(trusting(...ORIGIN), prebuilt)), 'source-untrusted');
  assert.equal(
    codeOf(await judgePackage(trusting(BUILDERS, ...ORIGIN), packageOf(prebuilt, builder))),
    'source-untrusted',
  );
  for (const rule of ['sbom = {}', 'sbom = { required = false, forbidden = ["pkg:npm/a"] }']) {
    assert.equal(codeOf(judgeOwnBuild(trusting(rule), plan)), 'sbom-missing');
  }
});

test('an SBOM counts only if somebody trusted signed it, and a clean one excuses no other', async () => {
  const [bad, clean] = [bom('pkg:npm/event-stream@3.3.6'), bom('pkg:npm/event-stream@3.3.4')];
  const forbidden = 'forbidden = ["pkg:npm/event-stream@3.3.6"]';
  const policy = trusting(PUBLISHERS, BUILDERS, `sbom = { ${forbidden} }`);
  for (const [held, code] of [
    [published, 'sbom-missing'],
    [signedAlso(published, stranger, clean), 'sbom-missing'],
    [signedAlso(published, builder, clean), 'passes'],
    [signedAlso(signedAlso(published, publisher, clean), stranger, bad), 'passes'],
    [signedAlso(signedAlso(published, publisher, clean), builder, bad), 'sbom-forbidden'],
  ] as const) {
    assert.equal(codeOf(await judgePackage(policy, held)), code);
  }
  const optional = trusting(PUBLISHERS, `sbom = { required = false, ${forbidden} }`);
  assert.equal(valueOf(await judgePackage(optional, published)).sbom, 'none');
});

test('a package for one tenant is refused to all others, and cannot be stripped of it', async () => {
  const held = packageOf(plan, builder, { tenant: 'red' });
  const policy = trusting(BUILDERS);
  assert.equal(codeOf(await judgePackage(policy, held, 'red')), 'passes');
  assert.equal(codeOf(await judgePackage(policy, held, 'blue')), 'tenant-differs');
  assert.equal(codeOf(await judgePackage(policy, held)), 'tenant-differs');
  assert.equal(codeOf(await judgePackage(policy, { ...pushed, referrers: held.referrers })), 'publisher-untrusted');
});

test('a rule that could never hold, or never refuse, is a fault of the file', () => {
  for (const [line, fault] of [
    ['publishers = []', /at least one entry/],
    ['publishers = [{ key = "ed25519:00" }]', /idunn key show/],
    ['publishers = [{ issuer = "https://ci.example.org", subject = "me" }]', /needs trusted_root/],
    ['refs = ["refs/tags/*"]', /a full ref/],
    ['sbom = { forbidden = ["event-stream"] }', /a package URL/],
    ['sbom = { forbidden = ["pkg:npm/event-stream@^3"] }', /without a pattern or a range/],
    ['sbom = { forbidden = ["pkg:npm/@acme/*"] }', /without a pattern or a range/],
  ] as const) {
    assert.match(faultLines(parseTrust(line)).join('\n'), fault);
  }
});
