import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { disksBelow, isOnDiskOf } from './same-disk.ts';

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
