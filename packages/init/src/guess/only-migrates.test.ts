import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onlyMigrates } from './only-migrates.ts';

const command = (path: string | null, ...args: string[]) => ({
  program: { artifact: 'app', path, interpreter: null },
  args,
});

test('a migration tool alone may be skipped', () => {
  for (const one of [
    command('manage.py', 'migrate', '--noinput'),
    command(null, 'python', 'src/manage.py', 'migrate'),
    command('bin/rails', 'db:prepare'),
    command('node_modules/prisma/build/index.js', 'migrate', 'deploy'),
    command('packages/bin/alembic', 'upgrade', 'head'),
  ])
    assert.equal(onlyMigrates(one), true, JSON.stringify(one));
});

test('a command that may do more always runs', () => {
  for (const one of [
    command('release.sh'),
    command('release.sh', 'python', 'manage.py', 'migrate'),
    command(null, 'bin/docker-entrypoint', 'bin/rails', 'db:prepare'),
    command('bin/rails', 'db:migrate', 'db:seed'),
    command('bin/rails', 'cache:clear', 'db:migrate'),
    command(null, 'sh', '-c', 'python manage.py clearsessions && python manage.py migrate'),
    { ...command(null, 'python', 'manage.py', 'migrate'), usesEntrypoint: true },
  ])
    assert.equal(onlyMigrates(one), false, JSON.stringify(one));
});
