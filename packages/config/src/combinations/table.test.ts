import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { digestBytes, type Outcome, ok, seen } from '@idunn/kernel';
import { stringify } from 'smol-toml';
import { placedIn } from '../binding/in-cluster.ts';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { refusedFaults } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { isStaticPlan } from '../model/site.ts';
import { compileAnyPlan } from '../plan/compile.ts';
import { recipeFor } from '../plan/health-path.ts';
import { type HostFacts, hostQuestions } from '../plan/host-facts.ts';
import { checkBindingForAgent, checkPlanForAgent } from '../plan/other-machine.ts';
import { runsOnWindows } from '../plan/windows.ts';
import { parsePolicy } from '../policy/policy.ts';
import { checkStages } from '../policy/share.ts';
import { compileProjectPlan } from '../project/plan.ts';
import {
  type Example,
  FEATURE_EXAMPLES,
  PAIR_EXAMPLES,
  PLACE_EXAMPLES,
  PLAIN,
} from '../testing/combination-examples.ts';
import { factsFor, fleetOf, hostFacts, valueOf } from '../testing/documents.ts';
import { OUTLINE } from '../testing/project.ts';
import { refusedCell } from './cells.ts';
import { contradicts } from './contradictions.ts';
import { FEATURES, type Feature } from './features.ts';
import { PLACES, placesOfAgent, type TargetPlace } from './places.ts';

const features = Object.keys(FEATURES) as readonly Feature[];
const clusters: Fleet['clusters'] = new Map([
  [
    'prod',
    {
      kubeconfig: '/k',
      namespace: 'shop',
      images: 'example.org/a',
      ingressAnnotations: { 'cert-manager.io/issuer': 'a' },
    },
  ],
]);
const isTable = (value: unknown): value is object => typeof value === 'object' && !Array.isArray(value);

function merge(base: object, patch: object = {}): object {
  const merged: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(patch)) {
    const old = merged[key];
    merged[key] = isTable(value) ? merge(isTable(old) ? old : {}, value) : value;
  }
  return merged;
}

/** A machine on which Idunn is root, and which has all that the binding names. */
function factsOf(fleet: Fleet, bound: BindingDocument, place: TargetPlace | null): HostFacts {
  const asked = hostQuestions(fleet, bound);
  const each = <T>(names: readonly string[] = [], value: (name: string) => T) =>
    Object.fromEntries(names.map((name) => [name, seen(value(name))]));
  const lineage = (path: string): string[] => (path === dirname(path) ? [''] : [path, ...lineage(dirname(path))]);
  return hostFacts({
    uid: 0,
    interpreters: each(asked.interpreters, digestBytes),
    directories: each(asked.directories, lineage),
    devices: each(asked.devices, () => 'character-device' as const),
    accounts: each(['web'], () => ({ uid: 1_500, gid: 1_500 })),
    untrusted: each(asked.givenRoots, () => null),
    ...(place === 'windows' && { platform: place }),
  });
}

/** Plans the examples together, through the same checks in the same order as the release service. */
function plan(place: TargetPlace | null, ...examples: readonly Example[]): Outcome<unknown> {
  const text = (file: 'recipe' | 'binding'): string =>
    stringify(examples.reduce<object>((sum, example) => merge(sum, example[file]), PLAIN[file]));
  const bound = parseBinding(text('binding'), 'binding.toml');
  if (!bound.ok) return bound;
  const binding = placedIn(clusters, bound.value);
  const isRemote = place === 'agent' || place === 'windows';
  const early = isRemote ? checkBindingForAgent(binding) : [];
  if (early.length > 0) return refusedFaults(early);
  const asked = recipeFor(binding.binding, Buffer.from(text('recipe')), 'recipe.toml');
  if (!asked.ok) return asked;
  const recipe = asked.value;
  const fleet = {
    ...fleetOf(binding),
    region: {},
    acme: {},
    clusters,
    ...(isRemote && { isElsewhere: true }),
  } as Fleet;
  const inputs = { fleet, machine: binding.binding.node, binding, recipe, facts: factsFor(recipe) };
  const observed = { ...inputs, hostFacts: factsOf(fleet, binding, place) };
  const compiled = binding.binding.compose ? compileProjectPlan(observed, OUTLINE) : compileAnyPlan(observed);
  if (!compiled.ok) return compiled;
  const stages = examples.find(({ policy }) => policy !== undefined)?.policy ?? '';
  const policy = valueOf(parsePolicy(`schema = "idunn.policy/v1"\n${stages}`, 'policy.toml'));
  const late = [
    ...(isRemote ? checkPlanForAgent(compiled.value, recipe, binding, place === 'agent') : []),
    ...checkStages(compiled.value, binding, policy),
  ];
  if (late.length > 0) return refusedFaults(late);
  return place === 'windows' && !isStaticPlan(compiled.value) ? runsOnWindows(compiled.value) : ok(null);
}

const onDrive = ({ binding = {} }: Example): Example =>
  'state' in binding ? { binding: { state: { root: 'C:\\web' } } } : {};

const told = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'accepted' : `refused: ${outcome.refusal.reason} ${outcome.refusal.remedy}`;

test('the daemon’s own machine accepts every feature', () => {
  const refused = Object.entries(FEATURE_EXAMPLES).flatMap(([feature, example]) => {
    const outcome = plan(null, example ?? {});
    return outcome.ok ? [] : `${feature} is ${told(outcome)}`;
  });
  assert.deepEqual(refused, []);
});

for (const place of Object.keys(PLACES) as readonly TargetPlace[]) {
  test(`${PLACES[place]}: each feature is accepted, or refused with the table’s way out`, () => {
    const places = place === 'windows' ? placesOfAgent(place) : [place];
    const wrong = features.flatMap((feature) => {
      const inImage = place === 'cluster' ? PAIR_EXAMPLES[`${feature} container`] : undefined;
      const example = PAIR_EXAMPLES[`${feature} ${place}`] ?? inImage ?? FEATURE_EXAMPLES[feature];
      if (example === null || contradicts(feature, place)) return [];
      const outcome = plan(place, PLACE_EXAMPLES[place], example, place === 'windows' ? onDrive(example) : {});
      const cells = [feature, ...(example.needs ?? [])].map((used) => refusedCell(used, places));
      const waysOut = cells.flatMap((cell) => cell?.wayOut ?? []);
      const isRight = outcome.ok ? waysOut.length === 0 : waysOut.some((one) => outcome.refusal.remedy.includes(one));
      return isRight ? [] : `${feature} is ${told(outcome)}`;
    });
    assert.deepEqual(wrong, []);
  });
}

test('a Windows agent refuses whatever a Linux agent refuses', () => {
  const onlyLinux = features.filter((one) => refusedCell(one, ['agent']) && !refusedCell(one, ['windows']));
  assert.deepEqual(onlyLinux, []);
});
