import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFleet } from '../../fleet/parse.ts';
import {
  binding,
  docsExample,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  valueOf,
} from '../../testing/documents.ts';
import { compilePlan } from '../compile.ts';

function compiled(limits: string) {
  const example = docsExample('binding').replace(/^\[limits\]\n(?:.+\n)*/m, '');
  const [asked, granted] = [
    recipe(docsExample('recipe')),
    binding(`${example}\n[workload]\ndriver = "nomad"\n[limits]\n${limits}`),
  ];
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts({}) });
}

test('a limit that Nomad cannot hold is refused at planning', () => {
  assert.deepEqual(valueOf(compiled('cpu_millis = 2000')).launch.manager, { driver: 'nomad' });
  const faults = String(faultLines(compiled('cpu_millis = 1500\nprocesses = 100')));
  assert.match(faults, /limits\.processes/);
  assert.match(faults, /limits\.cpu_millis/);
});

test('settings that would be ignored are faults of fleet.toml', () => {
  const parsed = (lines: string) => parseFleet(`schema = "idunn.fleet/v1"\nid = "a"\n[nomad]\n${lines}`, 'fleet.toml');
  const faults = (lines: string): string => String(faultLines(parsed(lines)));
  assert.deepEqual(valueOf(parsed('')).fleet.nomad, { address: 'http://127.0.0.1:4646', namespace: 'default' });
  assert.match(faults('ca_file = "/ca.pem"'), /need an https address/);
  assert.match(faults('address = "https://a:4646"\ncert_file = "/c.pem"'), /go together/);
  assert.match(faults('address = "https://a:4646/ui"'), /only scheme, host and port/);
  assert.match(faults('address = "127.0.0.1:4646"'), /an http or https URL/);
});
