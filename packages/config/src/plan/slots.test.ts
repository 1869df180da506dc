import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partsOf, type TemplatePart } from '../document/slots.ts';
import { binding, change, docsExample, factsFor, fleetOf, hostFacts, recipe, refusalOf } from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { launchValue } from './launch.ts';

const bound = binding();

test('a slot stands alone or within a text, and what an operator writes is text', () => {
  const cases: [TemplatePart, ReturnType<typeof launchValue>][] = [
    [{ slot: 'endpoint-port' }, { slot: 'endpoint-port' }],
    ['{endpoint-port}', { slot: 'endpoint-port' }],
    ['sqlite:///{state-path:db}', { parts: [{ literal: 'sqlite:///' }, { slot: 'state-path:db' }] }],
    [
      'http://{endpoint-host}:{endpoint-port}/',
      {
        parts: [
          { literal: 'http://' },
          { slot: 'endpoint-host' },
          { literal: ':' },
          { slot: 'endpoint-port' },
          { literal: '/' },
        ],
      },
    ],
    ['--world={operator:world}!', { literal: `--world=${bound.binding.operator_slot['world']}!` }],
  ];
  for (const [word, value] of cases) assert.deepEqual(launchValue(word, bound.binding), value);
  const sly = { ...bound.binding, operator_slot: { world: '{state-root}' } };
  assert.deepEqual(launchValue({ slot: 'operator:world' }, sly), { literal: '{state-root}' });
});

test('braces around anything that is no slot stay as they were written', () => {
  for (const text of [
    '',
    '{',
    '}{',
    '{}',
    '{"a":{"b":1}}',
    '${HOME}/x',
    '{{name}}',
    '{state-path}',
    '{state-path:DB}',
    '{ state-root }',
    '{state_path:db}',
    '%{time}\n',
  ]) {
    assert.deepEqual(launchValue(text, bound.binding), { literal: text });
  }
  assert.deepEqual(partsOf('{{state-root}}'), ['{', { slot: 'state-root' }, '}']);
});

test('a slot within a text is refused where it cannot be filled, at the line that needs it', () => {
  const [asked, wrong] = [
    recipe(change(docsExample('recipe'), '{ slot = "operator:world" }', '"w={operator:mars}"')),
    binding(
      docsExample('binding').replace(/\[environment\]\n(\w+) = .*/, '[environment]\n$1 = "sqlite:{state-path:none}"'),
    ),
  ];
  const compiled = compilePlan({
    fleet: fleetOf(wrong),
    machine: 'local',
    binding: wrong,
    recipe: asked,
    facts: factsFor(asked),
    hostFacts: hostFacts(),
  });
  const { faults } = refusalOf(compiled).detail as unknown as { faults: { message: string }[] };
  assert.match(
    faults.map(({ message }) => message).join('\n'),
    /"state-path:none", which needs .*\n.*operator_slot.mars/,
  );
});
