import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blankTarget } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import { parseBinding } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { MACHINE } from '../machine.ts';
import type { ServiceMoveDeps } from './deps.ts';
import { surveyMove } from './survey.ts';

const sharing = (target: string): string => `schema = "idunn.binding/v1"
target = "${target}"
[source]
push = true
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "/srv/${target}"
[compose]
grants = ["shared-network:backend"]
`;

test('a move takes the projects of a shared network along, but not one that was removed', async () => {
  const bindings = new Map(
    ['store', 'shop', 'removed'].map((target) => [target, must(parseBinding(sharing(target), `/${target}.toml`))]),
  );
  const records = ['store', 'shop'].map((target) => ({ key: { id: target }, value: blankTarget(target, MACHINE) }));
  const deps = {
    context: {
      fleet: { read: async () => {}, readFor: async () => ok({ fleet: { bindings } }) },
      store: { get: async () => null, list: async () => records },
      machine: { clock: { wallMs: () => 0 } },
    },
    engine: { machineOf: () => MACHINE },
    drivers: { moves: { records: new Map() }, hosts: { on: () => ({}) } },
  } as unknown as ServiceMoveDeps;
  const move = must(await surveyMove(deps, { service: 'store', machine: 'raven' }, { actor: 'ada', tenant: 'local' }));
  assert.deepEqual(
    move.members.map(({ target }) => target),
    ['shop', 'store'],
  );
});
