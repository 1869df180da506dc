import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding, Fleet, ProjectOutline } from '@idunn/config';
import { questionsOf } from '@idunn/kernel';
import type { CommonName } from '@idunn/schemas';
import { commonNameWarnings, whyNoSharedNetwork, whyVolumesApart, withSharingOffers } from './common-names.ts';

const SHARED = 'shared-network:backend';
const project = (target: string, grants: readonly string[] = [], more: object = {}): Binding =>
  ({ target, node: 'local', compose: { grants }, ...more }) as unknown as Binding;
const fleetOf = (...all: readonly Binding[]) =>
  ({ bindings: new Map(all.map((binding) => [binding.target, { binding }])) }) as unknown as Fleet;
const backend = (isExternal: boolean, isExternalThere = false): CommonName[] => [
  { kind: 'network', name: 'backend', isExternal, others: [{ target: 'store', isExternal: isExternalThere }] },
];
const outlineWith = (commonNames: CommonName[]) => ({ commonNames }) as unknown as ProjectOutline;

test('an external network is offered as a shared one only if a project in production creates it', () => {
  const offered = (store: Binding, commonNames = backend(true)) => {
    const survey = { commonNames, neededGrants: [{ grant: 'external-network:backend', because: '' }] };
    return withSharingOffers(fleetOf(store), project('shop'), survey).neededGrants[0]?.grant;
  };
  assert.equal(offered(project('store')), SHARED);
  assert.equal(offered(project('store'), backend(true, true)), 'external-network:backend');
  assert.equal(offered(project('store', [], { staging_of: 'db' })), 'external-network:backend');
});

test('a network that both create gets a warning, until it is shared or declared private', () => {
  const warnings = (...grants: string[]) =>
    commonNameWarnings(fleetOf(project('store', grants)), project('shop', grants), outlineWith(backend(false)));
  assert.match(warnings().join(), /not shared.* idunn up shop --grant shared-network:backend/);
  assert.deepEqual([warnings(SHARED), warnings('private-network:backend')], [[], []]);
});

test('a network that only a project on another machine shares is refused', () => {
  const shop = project('shop', [SHARED]);
  const refusal = (node: string) =>
    whyNoSharedNetwork(fleetOf(shop, project('store', [SHARED], { node })), shop, outlineWith(backend(true)));
  assert.equal(refusal('local'), null);
  assert.match(refusal('raven')?.remedy ?? '', /does not reach another machine/);
});

test('a volume that two projects name is a question, until one of them has answered', () => {
  const accepting = { accept: ['ignore:volume:rows'] };
  function asked(ofShop: object, ofStore: object, isExternal = false): readonly string[] {
    const rows: CommonName = { kind: 'volume', name: 'rows', isExternal, others: [{ target: 'store', isExternal }] };
    const outline = outlineWith([rows, ...backend(false)]);
    const why = whyVolumesApart(fleetOf(project('store', [], ofStore)), project('shop', [], ofShop), outline);
    return questionsOf(why).map(({ consent }) => consent);
  }
  assert.deepEqual(asked({}, {}), accepting.accept);
  assert.deepEqual([asked(accepting, {}), asked({}, accepting)], [[], []]);
  assert.deepEqual(asked({}, {}, true), [], 'Docker’s own volume reaches both');
});
