import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathOf } from './index.ts';

test('a health check gives a path only if its URL is read whole', () => {
  for (const [check, path] of [
    ['curl -f http://localhost:3000 || exit 1', '/'],
    [`node -e "fetch('http://localhost:'+(process.env.PORT||3000)+'/up').then(f)"`, '/up'],
    [`node -e "fetch('http://localhost:3000' + base)"`, undefined],
    ['curl http://localhost:3000$BASE/up', undefined],
    [`node -e "http.get({ host: 'localhost', path: '/up' })"`, undefined],
  ] as const)
    assert.equal(pathOf(check), path, check);
});
