import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, HostFacts } from '@idunn/config';
import { binding, examplePlan, faultLines, fleetOf, hostFacts, valueOf } from '@idunn/config/testing';
import { digestBytes, freshSeed, publicKeyOf, seen, signingKeyFromSeed, signReleaseAuthorization } from '@idunn/kernel';
import { verifyAuthorization } from '../authorization/frozen.ts';
import { rebasedText } from './rebase.ts';
import { relocatePlan } from './relocate.ts';

const to = (id: string, plan: AnyPlan, facts: Partial<HostFacts> = {}) =>
  relocatePlan({ plan, bound: binding(), fleet: { ...fleetOf(), id }, machine: 'local' }, hostFacts(facts));

test('a machine that is alike gets the same plan', () => {
  assert.deepEqual(valueOf(to('home', examplePlan())), examplePlan());
});

test('a service on an agent of this fleet is not in the way', () => {
  const bound = binding();
  const state = { ...(bound.binding.state ?? assert.fail()), root: '/srv/only-on-the-agent' };
  const other = { ...bound, binding: { ...bound.binding, target: 'other', node: 'web2', state } };
  const fleet = { ...fleetOf(), id: 'home', bindings: new Map([['other', other]]) };
  const plan = examplePlan();
  assert.deepEqual(valueOf(relocatePlan({ plan, bound, fleet, machine: 'local' }, hostFacts())), plan);
});

test('the users of a plan get this machine’s numbers', () => {
  const plan = examplePlan();
  const identity = { users: [{ name: 'shop', uid: 901 }], group: { name: 'shop', gid: 901 } } as const;
  const theirs = { ...plan, launch: { ...plan.launch, identity } };
  const accounts = { shop: seen({ uid: 950, gid: 951 }) };
  assert.deepEqual(valueOf(to('other', theirs, { uid: 0, accounts })).launch?.identity, {
    users: [{ name: 'shop', uid: 950 }],
    group: { name: 'shop', gid: 951 },
  });
  assert.match(faultLines(to('other', theirs, { uid: 1_000, accounts })).join(), /Idunn is not root/);
});

test('an expired authorization stays provable in every fleet that the plan comes to', () => {
  const plan = examplePlan();
  const key = signingKeyFromSeed(freshSeed());
  const words = { fleet: 'home', target: plan.target, commit: plan.source.commit, build: null, sequence: 1 };
  const envelope = signReleaseAuthorization({ ...words, notBeforeMs: 0, notAfterMs: 1_000, requestId: 'r' }, key);
  const digest = digestBytes(Buffer.from(envelope.payload, 'base64'));
  const signer = { keyId: key.keyId, publicKey: publicKeyOf(key.privateKey) };
  const authorization = { ...signer, digest, envelope, sequence: 1, build: null, notAfter: '1970-01-01T00:00:01Z' };
  const second = valueOf(to('second', { ...plan, source: { ...plan.source, authorization } }));
  for (const one of [second, valueOf(to('third', second))]) assert.equal(valueOf(verifyAuthorization(one)), 'proven');
});

test('only paths inside the fleet directory follow it', () => {
  const text = '"/a.b/data" "sqlite:////a.b/x" "/a.bc/x" "/up/a.b/x" "https://a.b/x" "/aXb/x"';
  assert.equal(
    rebasedText(text, '/a.b', '/c "$&"'),
    String.raw`"/c \"$&\"/data" "sqlite:////c \"$&\"/x" "/a.bc/x" "/up/a.b/x" "https://a.b/x" "/aXb/x"`,
  );
});
