import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestJson, publicKeyOf } from '@idunn/kernel';
import * as fc from 'fast-check';
import type { ObserverRequest } from '../link/messages.ts';
import { incarnationKey } from '../model/derive-expected.ts';
import type { IncarnationKey } from '../model/expected.ts';
import {
  activation,
  audience,
  expected,
  foreignKey,
  key,
  observed,
  sampleExpected,
  signerKey,
} from '../testing/samples.ts';
import { decidePublication, livingActivations, type PublicationView } from './decide-publication.ts';
import { type AnchorRecord, type IncarnationRecord, MAX_REPLACED } from './records.ts';

fc.configureGlobal({ seed: 1 });

const anchorKey = { keyId: signerKey.keyId, publicKey: publicKeyOf(signerKey.privateKey) };
const anchored = { kind: 'anchor', target: 'ghostlight', keys: [anchorKey] } as const;
const published = { kind: 'publish-expected', incarnation: key, expected } as const;
const activated = { kind: 'publish-activation', activation, observed } as const;

/** A book of a few lines. */
class Publications implements PublicationView {
  readonly audience = audience;
  readonly records = new Map<IncarnationKey, IncarnationRecord>();
  readonly anchors = new Map<string, AnchorRecord>();
  get incarnations() {
    return this.records.size;
  }
  incarnation(of: IncarnationKey) {
    return this.records.get(of) ?? null;
  }
  anchor(target: string) {
    return this.anchors.get(target) ?? null;
  }
  /** The refusal's code, or what changed. */
  request(request: ObserverRequest): string {
    const decided = decidePublication(this, request);
    if (!decided.ok) return decided.refusal.code;
    const change = decided.value;
    if (change.kind === 'anchor') this.anchors.set(change.target, change.next);
    else if (change.kind === 'incarnation' && change.next !== null) this.records.set(change.key, change.next);
    else if (change.kind === 'incarnation') this.records.delete(change.key);
    return change.kind;
  }
}

const publicationsAfter = (...requests: readonly ObserverRequest[]): Publications => {
  const publications = new Publications();
  for (const request of requests) assert.match(publications.request(request), /^(anchor|incarnation)$/);
  return publications;
};

test('I6: each request is harmless when it is repeated', () => {
  const publications = publicationsAfter(anchored, published, activated);
  assert.equal(publications.request(anchored), 'none');
  assert.equal(publications.request(published), 'none');
  const before = publications.incarnation(key);
  publications.request(activated);
  assert.deepEqual(publications.incarnation(key), before);
  const demoted: ObserverRequest = { kind: 'demote', incarnation: key, activation: activation.activation };
  assert.equal(publications.request(demoted), 'incarnation');
  assert.equal(publications.request(demoted), 'none');
  assert.equal(publications.request({ kind: 'withdraw', incarnation: key }), 'incarnation');
  assert.equal(publications.request({ kind: 'withdraw', incarnation: key }), 'none');
});

test('I4: Expected is published under its own digest, for any machine of this fleet, with an enrolled signer', () => {
  const other = `ghostlight@${digestJson('another')}` as const;
  assert.equal(publicationsAfter(anchored).request({ ...published, incarnation: other }), 'expected-key-mismatch');
  const publish = (expected: ReturnType<typeof sampleExpected>) =>
    publicationsAfter(anchored).request({ kind: 'publish-expected', incarnation: incarnationKey(expected), expected });
  assert.equal(publish(sampleExpected({ fleet: 'other' })), 'expected-foreign');
  assert.equal(publish(sampleExpected({ machine: 'raven' })), publicationsAfter(anchored).request(published));
  assert.equal(new Publications().request(published), 'anchor-missing');
  const strangers = sampleExpected({ signer: { keyId: foreignKey.keyId } });
  const unsigned = { kind: 'publish-expected', incarnation: incarnationKey(strangers), expected: strangers } as const;
  assert.equal(publicationsAfter(anchored).request(unsigned), 'anchor-missing');
});

test('I4: an anchor or activation that names a key under the id of another is refused', () => {
  const swapped = { keyId: signerKey.keyId, publicKey: publicKeyOf(foreignKey.privateKey) };
  assert.equal(new Publications().request({ ...anchored, keys: [swapped] }), 'anchor-malformed');
  const odd: ObserverRequest = { ...activated, activation: { ...activation, publicKey: swapped.publicKey } };
  assert.equal(publicationsAfter(anchored, published).request(odd), 'anchor-malformed');
});

test('I4: an activation is published only under an Expected that was', () => {
  assert.equal(publicationsAfter(anchored).request(activated), 'expected-unknown');
});

const demotion = (id: string) => ({ kind: 'demote', incarnation: key, activation: id }) as const;
const launched = (id: string) => ({ ...activated, activation: { ...activation, activation: id } });

test('I5: an activation that was demoted is never current again', () => {
  const publications = publicationsAfter(anchored, published, activated, demotion(activation.activation));
  assert.equal(publications.request(activated), 'activation-past');
});

test('I7: a candidate of the same build takes the place of the incumbent’s activation, and gives it back', () => {
  const publications = publicationsAfter(anchored, published, activated, launched('activation-2'));
  assert.equal(publications.request(demotion('activation-2')), 'incarnation');
  assert.equal(publications.request(activated), 'incarnation');
  const record = publications.incarnation(key);
  assert.deepEqual(livingActivations(record), [activation.activation]);
  assert.deepEqual(record?.spent, ['activation-2']);
});

test('I5: an activation that was replaced can be demoted for good, and then leaves the current one alone', () => {
  const publications = publicationsAfter(
    anchored,
    published,
    activated,
    launched('activation-2'),
    demotion(activation.activation),
  );
  assert.equal(publications.incarnation(key)?.current?.activation.activation, 'activation-2');
  assert.equal(publications.request(activated), 'activation-past');
});

test('what may return is bounded: the oldest are spent', () => {
  const many = Array.from({ length: MAX_REPLACED + 3 }, (_, index) => launched(`activation-${index + 2}`));
  const record = publicationsAfter(anchored, published, activated, ...many).incarnation(key);
  assert.equal(record?.replaced.length, MAX_REPLACED);
  assert.deepEqual(record?.spent, ['activation-1', 'activation-2', 'activation-3']);
});

test('only the activation that is current can be demoted', () => {
  const demoted: ObserverRequest = { kind: 'demote', incarnation: key, activation: 'activation-0' };
  const publications = publicationsAfter(anchored, published, activated);
  assert.equal(publications.request(demoted), 'activation-not-current');
  assert.equal(publications.incarnation(key)?.current?.activation.activation, activation.activation);
});

test('I7: whatever is asked about a candidate, the incumbent beside it keeps what it has', async () => {
  const candidate = sampleExpected({ health: { kind: 'idunn', freshnessMs: 6_000 } });
  const candidateKey = incarnationKey(candidate);
  const ids = fc.constantFrom('activation-1', 'activation-2', 'activation-3');
  const request: fc.Arbitrary<ObserverRequest> = fc.oneof(
    fc.constant({ kind: 'publish-expected', incarnation: candidateKey, expected: candidate } as const),
    ids.map((id) => ({ ...activated, activation: { ...activation, activation: id, incarnation: candidateKey } })),
    ids.map((id) => ({ kind: 'demote', incarnation: candidateKey, activation: id }) as const),
    fc.constant({ kind: 'withdraw', incarnation: candidateKey } as const),
  );
  await fc.assert(
    fc.property(fc.array(request, { maxLength: 12 }), (requests) => {
      const publications = publicationsAfter(anchored, published, activated);
      const incumbent = publications.incarnation(key);
      for (const one of requests) publications.request(one);
      assert.equal(publications.incarnation(key), incumbent);
    }),
  );
});
