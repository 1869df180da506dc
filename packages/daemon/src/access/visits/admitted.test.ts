import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayVisit } from './admitted.ts';

const bound = (target: string, more: object = {}) => [target, { binding: { target, secret: {}, ...more } }] as const;
const bindings = new Map([
  bound('shop'),
  bound('shop-fix', { preview_of: 'shop' }),
  bound('shop-staging', { staging_of: 'shop' }),
  bound('blog'),
]);

test('a person visits their services and the previews of those, but a staging is a service of its own', () => {
  const visited = (services: string[] | null): string[] =>
    [...bindings.keys()].filter((target) =>
      mayVisit({ bindings } as never, { person: { name: 'Bo', role: 'viewer', services } }, target),
    );
  assert.deepEqual(visited(['shop']), ['shop', 'shop-fix']);
  assert.deepEqual(visited(['shop-staging']), ['shop-staging']);
  assert.deepEqual(visited([]), []);
  assert.deepEqual(visited(null), [...bindings.keys()]);
});
