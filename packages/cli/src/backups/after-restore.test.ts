import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrationsLost } from './after-restore.ts';

test('a restore from before a deployment’s migration says how to migrate again', () => {
  const backups = (['replaced', 'scheduled', 'deployment', 'manual'] as const).map((kind) => ({ kind, file: kind }));
  const told = ['scheduled', 'deployment', 'manual', 'elsewhere'].filter((file) =>
    /idunn down shop && idunn up shop/.test(migrationsLost(backups, file, 'shop').join()),
  );
  assert.deepEqual(told, ['deployment', 'manual']);
});
