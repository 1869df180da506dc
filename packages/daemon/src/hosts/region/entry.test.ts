import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tiedTo } from './entry.ts';

test('a service enters with its providers, dependents and parts, each after what it needs', () => {
  const bindings = [
    { target: 'web', link: { api: { service: 'api', port: 80 }, self: { service: 'web', port: 81 } } },
    { target: 'worker', part_of: 'web' },
    ...['api', 'auth', 'blog'].map((target) => ({ target })),
  ].map((binding) => ({ link: {}, part_of: undefined, ...binding }));
  const running = new Map([['api', { dependencies: [{ provider: 'auth' }, { provider: null }], conflicts: [] }]]);
  for (const service of ['web', 'api', 'auth']) {
    assert.deepEqual(tiedTo(service, bindings, running), ['auth', 'api', 'worker', 'web']);
  }
  assert.deepEqual(tiedTo('blog', bindings, running), ['blog']);
});
