import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findOldFiles } from './old-files.ts';

const COMMITTED = ['compose.yaml', 'deploy/compose.yaml', 'deploy/server.yaml'];

test('a whole checkout on the server has the layout of the repository', () => {
  assert.deepEqual(findOldFiles(['/srv/shop/deploy/compose.yaml'], COMMITTED, '.').files, ['deploy/compose.yaml']);
  const both = findOldFiles(['/srv/shop/compose.yaml', '/srv/shop/deploy/server.yaml'], COMMITTED, 'deploy');
  assert.deepEqual(both, { files: ['compose.yaml', 'deploy/server.yaml'], missing: [] });
});

test('a copied directory is the one that has the usual compose file', () => {
  assert.deepEqual(findOldFiles(['/opt/shop/server.yaml'], COMMITTED, 'deploy').files, ['deploy/server.yaml']);
  assert.deepEqual(findOldFiles(['/opt/shop/compose.yaml'], COMMITTED, 'deploy').files, ['deploy/compose.yaml']);
});

test('a file that only the server has is missing, even if another has its name', () => {
  assert.deepEqual(findOldFiles(['/srv/shop/compose.yaml', '/srv/shop/prod/compose.yaml'], COMMITTED, '.'), {
    files: ['compose.yaml'],
    missing: ['/srv/shop/prod/compose.yaml'],
  });
});
