import assert from 'node:assert/strict';
import { test } from 'node:test';
import { factsOf, IMAGE, NODE, WISHES } from '../testing/declared.ts';
import type { Files } from '../testing/proposed.ts';
import { BUILT, compose, DATABASE, LOGIN, translated } from '../testing/translated.ts';
import { proposeWithParts } from './translate.ts';

test('the Dockerfile of a profile that is off does not replace the ready app', async () => {
  for (const folder of ['tool', '.']) {
    const { services } = await translated({
      [folder === '.' ? 'Dockerfile' : 'tool/Dockerfile']: IMAGE,
      ...compose('shop: { image: shop }', `tool: { build: ${folder}, profiles: [tools] }`),
    });
    assert.equal(services.shop.source.image, 'shop');
  }
});

test('a refusal names a compose file that was passed over, and only sources need a branch', async () => {
  const answerTo = async (files: Files, ref = '') =>
    JSON.stringify(proposeWithParts({ ...(await factsOf(files)), ref }, WISHES));
  const ready = compose('one: { image: a/b }', 'two: { image: a/c }');
  const build = 'services: { web: { build: . } }';
  assert.match(await answerTo({ ...ready, 'dev/compose.yml': build }, 'refs/heads/main'), /^\{"ok":true/);
  const passed = { ...ready, 'compose.prod.yml': build };
  assert.match(await answerTo(passed, 'refs/heads/main'), /"ok":false.*add --compose compose\.yml/);
  assert.match(await answerTo(ready), /^\{"ok":true/);
  for (const files of [NODE, { ...NODE, ...ready }, { ...BUILT, ...compose('web: { build: . }') }])
    assert.match(await answerTo(files), /"ok":false.*detached HEAD/);
});

test('the default file and its override are read, and no file for maintenance', async () => {
  const other = (keys: string) => `services: { shop: { ${keys} } }`;
  const files = { ...compose('shop: { image: a/b, command: web }'), 'compose.control.yml': other('command: upgrade') };
  const { services, doubts } = await translated({ ...files, 'compose.override.yml': other('environment: [A=b]') });
  assert.deepEqual([services.shop.recipe.service.args, services.shop.environment.A], [['web'], 'b']);
  assert.match(doubts, /read compose.yml with compose.override.yml, and not compose.control.yml/);
  const named = await translated(files, { '.env': 'COMPOSE_FILE=compose.yml:compose.control.yml' });
  assert.deepEqual(named.services.shop.recipe.service.args, ['upgrade']);
  const override = 'services: { web: { command: nodemon } }';
  const built = await translated({ ...BUILT, ...compose('web: { build: . }'), 'compose.override.yml': override });
  assert.match(built.doubts, /read compose.yml with compose.override.yml\nis the command nodemon meant/);
});

test('a ready image is run although the repository has a Dockerfile, unless a builder is named', async () => {
  const files = { ...BUILT, ...compose('shop: { image: "a/shop:1", environment: [A=b] }') };
  assert.equal((await translated(files)).services.shop.source.image, 'a/shop:1');
  const built = await translated(files, {}, { builder: 'dockerfile' });
  assert.deepEqual(built.services.shop.environment, { A: 'b' });
  assert.match(built.doubts, /does not run a\/shop:1/);
  const front = await translated({ ...BUILT, ...compose('app: { image: a/b, ports: [80] }', 'nginx: { build: . }') });
  assert.equal(front.services.shop.source.image, 'a/b');
});

test('a helper on the same usual port does not take the place of the repository’s Dockerfile', async () => {
  const Dockerfile = 'FROM denoland/deno\nCOPY . .\nEXPOSE 8080\nCMD ["deno", "run", "main.ts"]';
  const helper = compose('login: { image: keycloak/keycloak, ports: ["8180:8080"] }');
  for (const files of [BUILT, { 'main.ts': '' }]) {
    assert.equal((await translated({ ...files, Dockerfile, ...helper })).services.shop.source.image, undefined);
  }
});

test('an image that mentions the repository’s name and has its port is the app', async () => {
  const Dockerfile = 'FROM denoland/deno\nCOPY . .\nEXPOSE 8080\nCMD ["deno", "run", "main.ts"]';
  for (const image of ['acme/shop-web', 'ghcr.io/acme/shop/server']) {
    const { services } = await translated({ Dockerfile, ...compose(`web: { image: ${image}, ports: ["80:8080"] }`) });
    assert.equal(services.shop.source.image, image);
  }
});

test('the app is the service with a web port, and the choice is said', async () => {
  const { services, doubts, blocking } = await translated(
    compose(
      `log: { image: a/b, ports: [514], depends_on: [web], ${LOGIN} }`,
      `web: { image: a/b, ports: [8000], depends_on: [db], ${LOGIN} }`,
      DATABASE,
    ),
  );
  assert.equal(services.shop.recipe.service.port, 8_000);
  assert.match(doubts, /is web the app\? It was taken, and not log/);
  assert.match(blocking, /log shares db with web/);
});

test('a quoted value may go on at any indentation, and a file that cannot be read blocks', async () => {
  const lines = ['app:', '  image: a/b', '  environment:', "    A: '{", '  b', '', "    }'", '    C: d'];
  assert.deepEqual((await translated(compose(...lines))).services.shop.environment, { A: '{ b\n}', C: 'd' });
  assert.match((await translated({ ...BUILT, ...compose("web: 'a") })).blocking, /compose.yml is not used/);
});
