import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { AnyPlan } from '@idunn/config';
import { examplePlan } from '@idunn/config/testing';
import { digestBytes, type Outcome, systemClock } from '@idunn/kernel';
import { placeOf } from '../package/held.ts';
import { descriptorOf } from '../package/manifest.ts';
import { createBlobStore } from '../package/store.ts';
import { keyOf, packageOf, publicOf, signedAlso, trusting } from '../testing/trusted-package.ts';
import type { PackageEvidence } from './facts.ts';
import { createTrustJudge } from './installed.ts';

const by = (seed: number, ...more: string[]) =>
  trusting(`publishers = [{ key = "${publicOf(keyOf(seed))}" }]`, ...more);
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'passes' : outcome.refusal.code);

/** A package for the tenant `acme`, signed by key 1, and the plan that a binding of that tenant made of it. */
async function installed(t: TestContext) {
  const releases = await mkdtemp(join(tmpdir(), 'idunn-trust-'));
  t.after(() => rm(releases, { recursive: true }));
  const pushed = packageOf(examplePlan(), keyOf(1), { tenant: 'acme' });
  const store = createBlobStore(releases, systemClock());
  const place = await store.open(pushed.digest);
  const pull = async ({ manifest, statement, provenance, referrers }: PackageEvidence): Promise<void> => {
    const blobs = [manifest, statement, provenance, Buffer.from('[]'), ...referrers.map(({ bytes }) => bytes)];
    for (const bytes of blobs) await store.put(place, bytes);
    const listed = referrers.map(({ artifactType, bytes }) => descriptorOf(artifactType, bytes));
    await store.hold(place, 'example.org/web', listed);
  };
  await pull(pushed);
  const source = { repository: 'example.org/web', digest: pushed.digest };
  const plan = { ...examplePlan(), tenant: 'acme', package: source } as AnyPlan;
  return { releases, place, plan, pushed, pull };
}

test('a retained package is judged by the tenant of today’s binding, or else by its plan’s', async (t) => {
  const { releases, plan } = await installed(t);
  const bindings = [{ tenant: 'acme' }, { tenant: 'other' }, { tenant: undefined }, undefined];
  const port = createTrustJudge(releases, () => bindings.shift());
  for (const expected of ['passes', 'tenant-differs', 'tenant-differs', 'passes']) {
    assert.equal(codeOf(await port.judge(by(1), plan, false)), expected);
  }
});

test('signatures are verified once, whatever they say, until the package is pulled again', async (t) => {
  const { releases, plan, pushed, pull } = await installed(t);
  const port = createTrustJudge(releases, () => undefined);
  const [passed, lapsed] = [await port.judge(by(1), plan, false), await port.judge(by(2), plan, false)];
  assert.deepEqual([codeOf(passed), codeOf(lapsed)], ['passes', 'publisher-untrusted']);
  assert.equal(await port.judge(by(1), plan, false), passed);
  assert.equal(await port.judge(by(2), plan, false), lapsed);
  await pull(signedAlso(pushed, keyOf(2)));
  assert.equal(codeOf(await port.judge(by(2), plan, false)), 'passes');
});

test('I10: a missing root or a lost document is no verdict, and is not remembered', async (t) => {
  const { releases, place, plan, pushed, pull } = await installed(t);
  const port = createTrustJudge(releases, () => undefined);
  assert.equal(
    codeOf(await port.judge(by(2, `trusted_root = "${releases}/gone.json"`), plan, false)),
    'trust-unjudged',
  );
  assert.equal(codeOf(await port.judge(by(1), plan, false)), 'passes');
  await rm(placeOf(place, digestBytes(pushed.statement)));
  for (const anew of [true, false]) assert.equal(codeOf(await port.judge(by(1), plan, anew)), 'trust-unjudged');
  await rm(place, { recursive: true });
  assert.equal(codeOf(await port.judge(by(1), plan, false)), 'trust-unjudged');
  await createBlobStore(releases, systemClock()).open(pushed.digest);
  await pull(pushed);
  assert.equal(codeOf(await port.judge(by(1), plan, false)), 'passes');
});
