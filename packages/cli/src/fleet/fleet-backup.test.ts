import assert from 'node:assert/strict';
import { mkdtempDisposableSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Environment } from '../edge/environment.ts';
import { fleetDirectory } from './fleet-backup.ts';

test('services can pass through the directory that is made for a restored fleet, and cannot list it', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'idunn-restore-'));
  const environment = { directory: home.path, home: home.path, root: false, variable: () => undefined };
  process.umask(0o022);
  const place = await fleetDirectory(environment as unknown as Environment, 'fleet');
  assert.deepEqual(place, { ok: true, value: join(home.path, 'fleet') });
  assert.equal(statSync(join(home.path, 'fleet')).mode & 0o777, 0o711);
});
