import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sectionsOf, valueIn } from '@idunn/config/toml';
import { parse } from 'smol-toml';
import { hasImage, type ImageService, imageBindingText, withImage } from './image.ts';

const wiki: ImageService = { target: 'wiki', image: 'acme/wiki:4', protocol: 'http', volumes: [], variables: [] };
const place = { stateRoot: '/var/lib/wiki', port: 8_080 };
const recipeIn = (binding: string) => parse(String(valueIn(sectionsOf(binding), 'source.fallback', 'recipe')));

test('a new tag changes one line, and keeps the operator’s own', () => {
  const written = imageBindingText({ ...wiki, port: 81, volumes: ['/data'], args: ["'''"] }, place);
  const before = `${written}\n# Mine\n[limits]\n`;
  const after = withImage(before, { ...wiki, image: 'acme/wiki:5' }, { stateRoot: '/other', port: 1 }, false);
  assert.equal(after, before.replace('wiki:4', 'wiki:5'));
  assert.deepEqual([after, '[source]\npush = true', '['].map(hasImage), [true, false, false]);
});

test('a later command adds a state, a domain, a page and a volume', () => {
  const first = imageBindingText({ ...wiki, protocol: null, isStateless: true }, place);
  const second = withImage(first, { ...wiki, volumes: ['/a/data'] }, place, false);
  const asked = { ...wiki, volumes: ['/b/data', '/a/data'], health: { kind: 'http', path: '/up' } } as const;
  const third = withImage(second, asked, { ...place, port: 443, domain: ['wiki.example.org'] }, true);
  assert.partialDeepStrictEqual(parse(third), {
    state: { root: '/var/lib/wiki', backup_on_deploy: true },
    endpoint: {},
    route: { names: ['wiki.example.org'], tls: { acme: true } },
  });
  // The directories are those that a plan has chosen, if the image declares these volumes.
  const store = [
    { path: 'a-data', mount: '/a/data' },
    { path: 'b-data', mount: '/b/data' },
  ];
  assert.partialDeepStrictEqual(recipeIn(third), { health: { path: '/up' }, state: { store } });
});

test('an image from another registry does not get the stored token', () => {
  const first = imageBindingText({ ...wiki, registryUser: 'bob' }, place);
  const second = withImage(first, { ...wiki, image: 'example.org:5000/wiki', registryUser: 'bob' }, place, false);
  assert.partialDeepStrictEqual(
    [parse(first)['registry'], parse(second)['registry']],
    [
      { host: 'docker.io', token: { secret: 'registry.docker.io' } },
      { host: 'example.org:5000', token: { secret: 'registry.example.org_5000' } },
    ],
  );
});
