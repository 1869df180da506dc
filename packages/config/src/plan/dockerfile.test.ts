import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import {
  binding,
  docsExample,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  valueOf,
} from '../testing/documents.ts';
import { toBring } from './choices.ts';
import { compilePlan } from './compile.ts';

const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
[service]
image = { dockerfile = "web/Dockerfile", stage = "run" }
port = 3000
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
mount = "/data"
`;
const RUNNER = '[runner.dockerfile]\nkind = "dockerfile"\nregistries = ["docker.io"]\n';

const GRANTED = docsExample('binding').replace(/^\[workload\]\n(?:[^[\n].*\n)*/m, '');
const textOf = (lines: string): string => `${GRANTED}\n[workload]\ndriver = "container"\n${lines}`;

function compiled(lines: string, text: string = RECIPE) {
  const [bound, asked] = [binding(textOf(lines)), recipe(text)];
  const facts = factsFor(asked);
  return compilePlan({
    fleet: fleetOf(bound),
    machine: 'local',
    binding: bound,
    recipe: asked,
    facts,
    hostFacts: hostFacts(),
  });
}

test('a Dockerfile is one step whose archive is the program, and its port is behind a socket', () => {
  const { steps, artifacts, runners, launch } = valueOf(compiled(RUNNER));
  assert.deepEqual(
    steps.map(({ dockerfile }) => dockerfile),
    [{ file: 'web/Dockerfile', context: '.', stage: 'run', args: {}, archive: artifacts[0]?.path }],
  );
  assert.deepEqual(launch.program, { kind: 'image', image: { artifact: artifacts[0]?.id } });
  assert.partialDeepStrictEqual(runners, { dockerfile: { registries: ['docker.io'], network: null } });
  assert.partialDeepStrictEqual(launch, { endpoint: { socket: true }, manager: { network: 'bridge', port: 3_000 } });
});

test('the layers are an artifact only if the recipe asks, and nobody has to bring them', () => {
  const layered = valueOf(compiled(RUNNER, RECIPE.replace('stage = "run"', 'seal = "layers"')));
  const lists = [valueOf(compiled(RUNNER)).artifacts, layered.artifacts, toBring(layered)];
  assert.deepEqual(
    lists.map((list) => list.map(({ id }) => id)),
    [['image'], ['image', 'image-layers'], ['image']],
  );
});

test('I11: the binding grants the build, and no limit is dropped without a word', () => {
  assert.match(faultLines(compiled('')).join(), /add \[runner.dockerfile\]/);
  assert.match(faultLines(compiled(`network = "host"\n${RUNNER}`)).join(), /two builds cannot both listen/);
  assert.match(faultLines(parseBinding(textOf(`${RUNNER}processes = 9`), 'ghostlight.toml')).join(), /no such setting/);
});
