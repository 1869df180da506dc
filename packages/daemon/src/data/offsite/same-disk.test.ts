import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Fleet } from '@idunn/config';
import { MACHINE } from '../../hosts/machine.ts';
import { productionChecks } from '../../monitoring/production-checks.ts';
import { storedAs } from './layout.ts';
import { possibleLoss } from './possible-loss.ts';
import { disksBelow, isOnDiskOf } from './same-disk.ts';
import { isCovered, isOffsite, lacksOf } from './settings.ts';

const skip = process.platform !== 'linux' && 'it needs Linux';
const OTHER_DISK = '/dev/shm/backups';

test('a folder is on the disk where it lies or would be made, also behind a link', { skip }, () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'same-disk-'));
  symlinkSync('/dev/shm', join(home.path, 'link'));
  const places = [home.path, join(home.path, 'not/yet'), join(home.path, 'link/backups'), OTHER_DISK, 's3://bucket'];
  assert.deepEqual(
    places.map((place) => isOnDiskOf(place, [home.path])),
    [true, true, false, false, false],
  );
});

test('a partition and a logical volume lie on their whole disks', () => {
  using sysfs = mkdtempDisposableSync(join(tmpdir(), 'sysfs-'));
  const at = (path: string): string => join(sysfs.path, path);
  for (const directory of ['sda/sda2', 'sdb/slaves', 'dm-0/slaves']) mkdirSync(at(directory), { recursive: true });
  writeFileSync(at('sda/sda2/partition'), '2');
  symlinkSync(at('sda/sda2'), at('dm-0/slaves/sda2'));
  symlinkSync(at('sdb'), at('dm-0/slaves/sdb'));
  assert.deepEqual([disksBelow(at('sda/sda2')), disksBelow(at('dm-0'))], [['sda'], ['sda', 'sdb']]);
});

test('a folder on the disk of the data still gets the backups, and nothing calls them safe', { skip }, () => {
  const uploaded = ['shop', 'main.fleet'].flatMap(
    (subject) => storedAs(`f/m/${subject}_2026-01-01T00-00-00.000Z_scheduled.tar.gz.age`, 1) ?? [],
  );
  function judged(bucket: string) {
    const binding = { target: 'shop', node: MACHINE, source: {}, workload: {}, limits: {}, state: { root: tmpdir() } };
    const offsite = { bucket, exclude: [], schedule: { cron: '0 3 * * *', timeZone: 'UTC' } };
    const fleet = { root: '/etc/idunn', bindings: new Map([['shop', { binding }]]), offsite } as unknown as Fleet;
    const { verdict } = productionChecks(fleet, []).find(({ check }) => check === 'off-site backups') ?? {};
    const lacks = lacksOf(fleet).some((lack) => lack.includes('same disk'));
    return [
      isCovered(fleet, 'shop'),
      isOffsite(fleet, 'shop'),
      possibleLoss(fleet, 'shop', uploaded)?.kind,
      verdict,
      lacks,
    ];
  }
  assert.deepEqual(judged(OTHER_DISK), [true, true, 'since', 'good', false]);
  assert.deepEqual(judged(join(tmpdir(), 'backups')), [true, false, 'everything', 'note', true]);
});
