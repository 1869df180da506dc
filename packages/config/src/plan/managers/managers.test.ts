import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '../../binding/schema.ts';
import {
  binding,
  docsExample,
  factsFor,
  fleetOf,
  hostFacts,
  recipe,
  refusalOf,
  valueOf,
} from '../../testing/documents.ts';
import { compilePlan } from '../compile.ts';
import { withdrawnGrants } from '../withdrawn-grants.ts';
import { stillGrantsManager } from './managers.ts';

type Driver = Binding['workload']['driver'];

function under(driver: Driver) {
  const bound = binding();
  return { ...bound, binding: { ...bound.binding, workload: { ...bound.binding.workload, driver } } };
}

function compiled(driver: Driver, more = '') {
  const [bound, asked] = [under(driver), recipe(docsExample('recipe') + more)];
  const inputs = { machine: 'local', binding: bound, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(bound), hostFacts: hostFacts({ endsProvable: false }) });
}

test('a plan for the built-in driver names no manager', () => {
  assert.equal('manager' in valueOf(compiled('process')).launch, false);
});

test('a companion needs control groups', () => {
  const worker = '\n[[process]]\nid = "worker"\npath = "worker.js"\ninterpreter = "node"\n';
  assert.equal(refusalOf(compiled('process', worker)).code, 'join-needs-control-group');
});

test('I11: a release comes back only under the driver that it was planned for', () => {
  const [plan, bound] = [valueOf(compiled('process')), under('nomad')];
  const fields = withdrawnGrants(plan, fleetOf(bound), bound, hostFacts()).map(({ field }) => field);
  assert.deepEqual(fields, ['workload.driver']);
  assert.equal(stillGrantsManager({ driver: 'nomad' }, under('process').binding), false);
  assert.equal(stillGrantsManager({ driver: 'nomad' }, under('systemd').binding), false);
  assert.equal(stillGrantsManager({ driver: 'nomad' }, bound.binding), true);
});
