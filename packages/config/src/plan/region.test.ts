import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionSettings } from '../fleet/region.ts';
import {
  binding,
  change,
  docsExample,
  examplePlan,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  valueOf,
} from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { compileRoute } from './route.ts';
import { onlyEntersRegion } from './same-build.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

function compile(table: string, { isJoined = true, asked = recipe() } = {}) {
  const bound = binding(`${docsExample('binding')}\n${table}`);
  const fleet = { ...fleetOf(bound), ...(isJoined ? { region: {} as RegionSettings } : {}) };
  const inputs = { fleet, machine: 'local', binding: bound, recipe: asked, hostFacts: hostFacts() };
  return compilePlan({ ...inputs, facts: factsFor(asked) });
}

test('only a binding with [region] gives its plan one', () => {
  assert.equal('region' in valueOf(compile('')), false);
  assert.deepEqual(valueOf(compile('[region]')).region, { warmCopies: 1, group: null, filesEveryMs: 900_000 });
  const { region } = valueOf(compile('[region]\nwarm_copies = 0\ngroup = "shop"\nfiles = "continuous"'));
  assert.deepEqual(region, { warmCopies: 0, group: 'shop', filesEveryMs: null });
});

test('the route of a region holds requests through a slow start, unless the binding says how long', () => {
  const routeOf = (text: string) => compileRoute(binding(text), 'http') ?? assert.fail();
  const unsaid = docsExample('binding').replace(/^hold_ms.*$/m, '');
  assert.deepEqual([routeOf(unsaid).holdMs, 'inRegion' in routeOf(unsaid)], [2_000, false]);
  assert.deepEqual([routeOf(`${unsaid}\n[region]`).holdMs, routeOf(`${unsaid}\n[region]`).inRegion], [15_000, true]);
  assert.equal(routeOf(`${change(unsaid, '[route]', '[route]\nhold_ms = 2000')}\n[region]`).holdMs, 2_000);
});

test('what cannot move is refused with the reason', () => {
  assert.match(faultLines(compile('[region]', { isJoined: false })).join(), /region-not-joined/);
  const signer = `[signer]\npublic_key = "${Buffer.alloc(32).toString('base64')}"`;
  assert.match(faultLines(compile(`[region]\n${signer}`)).join(), /service-immovable .* a signer of its own/);
  const text = change(docsExample('binding'), 'target = "ghostlight"', 'target = "observer"');
  const bound = binding(`${text}\n[region]`);
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, recipe: recipe(), hostFacts: hostFacts() };
  assert.match(faultLines(compilePlan({ ...inputs, facts: factsFor(recipe()) })).join(), /an observer of its own/);
});

test('no rollback leads to a release that would run without a claim', () => {
  const bound = binding(`${docsExample('binding')}\n[region]`);
  const faults = withdrawnGrants(examplePlan(), fleetOf(bound), bound, hostFacts());
  assert.ok(faults.some(({ message }) => message === 'region: the release would run without a claim'));
});

test('a service keeps its build when it enters a region, unless a new one is asked for', () => {
  const [before, after] = [valueOf(compile('')), valueOf(compile('[region]'))];
  assert.ok(onlyEntersRegion(after, before));
  assert.ok(!onlyEntersRegion(after, after));
  assert.ok(!onlyEntersRegion({ ...after, cacheClearedBy: 'tx-1' }, before));
  assert.ok(!onlyEntersRegion({ ...after, source: { ...after.source, commit: 'other' } }, before));
});
