import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultsOf, faultsRefusal } from '../document/fault.ts';
import { binding, change, docsExample, factsFor, fleetOf, hostFacts, recipe, refusalOf } from '../testing/documents.ts';
import { checkPorts } from './check-holding.ts';
import { compilePlan } from './compile.ts';
import type { HostFacts } from './host-facts.ts';

const ATTENDED = change(
  docsExample('recipe'),
  'kind = "idunn"\npath = "/version"\nfreshness_ms = 300_000',
  'kind = "http"\npath = "/"',
);

function planned(host: Partial<HostFacts>, text: string, bound = docsExample('binding')) {
  const [asked, granted] = [recipe(text), binding(bound)];
  const documents = { fleet: fleetOf(granted), machine: 'local', binding: granted, recipe: asked };
  return compilePlan({ ...documents, facts: factsFor(asked), hostFacts: hostFacts(host) });
}

test('I1: a program whose end nobody could prove is refused when it is planned, with the way out', () => {
  const without = { endsProvable: false };
  const several = docsExample('binding').replace(/single_process = true/, 'single_process = false');
  const refusal = refusalOf(planned(without, ATTENDED, several));
  assert.equal(refusal.code, 'end-not-provable');
  assert.match(refusal.remedy, /Delegate=yes.*single_process = true/);
  assert.ok(planned({ endsProvable: true }, ATTENDED, several).ok);
  assert.ok(planned({}, ATTENDED, several).ok, 'nobody asked');
  // What compares its lease row with each write is fenced without an end.
  assert.ok(planned(without, docsExample('recipe'), several).ok);
  const word = several.includes('single_process') ? several : `${several}\n[workload]\nsingle_process = false\n`;
  assert.ok(planned(without, ATTENDED, word.replace('single_process = false', 'single_process = true')).ok);
});

test('a port that the router cannot have is refused when it is planned', () => {
  const { host, port } = binding().binding.route?.listen ?? { host: '', port: 0 };
  for (const [kind, code] of [
    ['taken', 'port-taken'],
    ['forbidden', 'port-forbidden'],
  ] as const) {
    const because = 'nginx (process 7) listens there';
    const refusal = refusalOf(planned({ barred: { [`${host}:${port}`]: { kind, because } } }, docsExample('recipe')));
    assert.equal(refusal.code, code);
    assert.match(refusal.reason, /binding\.toml:\d+:\d+: nginx \(process 7\) listens there/);
    assert.equal(faultsOf(refusal)[0]?.field, 'route.listen');
  }
  assert.ok(planned({ barred: { [`${host}:${port}`]: null } }, docsExample('recipe')).ok);
});

test('a forbidden port advises idunn setup only on the daemon’s machine, because an agent has no such command', () => {
  const { host, port } = binding().binding.route?.listen ?? assert.fail();
  const facts = hostFacts({ barred: { [`${host}:${port}`]: { kind: 'forbidden', because: 'no' } } });
  const advice = (hasAgent: boolean) => JSON.stringify(faultsRefusal(checkPorts(binding(), facts, hasAgent)));
  assert.match(advice(false), /until idunn setup allows it/);
  assert.doesNotMatch(advice(true), /idunn setup/);
  assert.match(advice(true), new RegExp(`ip_unprivileged_port_start=${port} into`));
});
