import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withDefaults } from '@idunn/kernel/defaults';
import { parse } from 'smol-toml';
import { serverBinding, withServer } from '../servers/write.ts';
import { patchedBinding, type TrialCorrection } from '../trial/patch.ts';
import { imageBindingText } from './image.ts';
import { shortened } from './shorten.ts';

const meaningOf = (text: string) => {
  const { defaults: _, ...settings } = withDefaults(parse(text)).value;
  return structuredClone(settings);
};
const RECIPE = `schema = "idunn.recipe/v1"
target = "shop"
[runner.build]
programs = ["npm"]
[[step]]
id = "install"
profile = "build"
argv = ["npm", "ci"]
timeout_ms = 1800000
[[artifact]]
id = "app"
path = "."
kind = "directory"
# Guess: server.js listens
[service]
artifact = "app"
path = "server.js"
protocol = "http"
routed = true
[health]
kind = "http"
path = "/up"
freshness_ms = 90_000
`;

test('a short recipe has only what differs from the defaults, and its guesses', () => {
  const short = shortened(RECIPE);
  assert.deepEqual(short.match(/^\w+(?= =)/gm), ['schema', 'target', 'defaults', 'id', 'argv', 'path', 'path']);
  assert.match(short, /# Guess: server\.js listens/);
});

test('a short file means the same as the long one', () => {
  const image = { target: 'wiki', image: 'wiki:1', volumes: ['/data'], variables: [] };
  const files = [
    RECIPE,
    RECIPE.replace('path = "."', 'path = "apps/shop"').replace('["npm"]', '["npm", "sh"]'),
    RECIPE.replace('[[artifact]]', '[[artifact]]\nid = "docs"\npath = "docs"\nkind = "directory"\n$&'),
    ...(['http', 'tcp'] as const).map((protocol) =>
      imageBindingText({ ...image, protocol }, { stateRoot: '/srv/wiki', port: 80 }),
    ),
  ];
  for (const long of files) {
    assert.ok(shortened(long).split('\n').length < long.split('\n').length);
    assert.deepEqual(meaningOf(shortened(long)), meaningOf(long));
  }
});

test('a default that the proposal lacks is turned off', () => {
  const { service } = meaningOf(shortened(RECIPE.replace('protocol = "http"\nrouted = true\n', '')));
  assert.deepEqual(service, { artifact: 'app', path: 'server.js', routed: false });
});

test('a short recipe seals its Dockerfile’s image by layers', () => {
  const { service } = meaningOf(shortened('target = "shop"\n[service]\nimage = { dockerfile = "Dockerfile" }\n'));
  assert.partialDeepStrictEqual(service, { image: { seal: 'layers' } });
});

test('a proposal for a file that names no defaults stays long', () => {
  assert.equal(shortened(RECIPE, RECIPE), RECIPE);
  assert.equal(shortened(RECIPE, shortened(RECIPE)), shortened(RECIPE));
});

test('a trial’s patch and a new server write no line that the binding’s defaults imply', () => {
  const server = serverBinding({ app: 'shop', kind: 'postgres', stateRoot: '/p', port: 1 });
  const edits: TrialCorrection['edits'] = [
    { kind: 'table', section: 'state.store#a', values: {} },
    { kind: 'generated', name: 'KEY' },
  ];
  for (const change of [
    (text: string) => withServer(text, server, {}, '/s'),
    (text: string) => patchedBinding(text, [{ what: 'it writes', edits } as TrialCorrection], '/s'),
  ]) {
    const short = change('schema = "idunn.binding/v1"\n');
    assert.doesNotMatch(short, /backup_|require_undo|stored/);
    assert.partialDeepStrictEqual(meaningOf(short), { state: { backup_schedule: '0 3 * * *' } });
  }
});
