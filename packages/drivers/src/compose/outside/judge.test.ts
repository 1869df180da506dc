import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fitting, isOfSystem, isOnNetwork } from './judge.ts';

test('an app’s own folder is not the system’s, wherever it lies', () => {
  const own = ['/srv/app', '/etc/pihole', '/var/log/nginx', '/home/ada/photos', '/var/lib/docker/volumes/old/_data'];
  const system = ['/', '/etc', '/etc/ssh/keys', '/home/ada', '/var/log', '/usr/bin/docker', '/var/lib/docker/volumes'];
  assert.deepEqual(
    [...own, ...system].filter((path) => isOfSystem(path, '/var/lib/docker')),
    system,
  );
});

test('a path is on a network if the innermost mount above it is, or any mount inside it', () => {
  const kinds = { '/': 'ext4', '/mnt/nas': 'nfs4', '/mnt/nas/usb': 'xfs', '/srv/media/far': 'fuse.rclone' };
  const mounts = Object.entries(kinds).map(([point, kind]) => ({ point, kind, source: '', layers: [] }));
  const paths = ['/mnt/nas/a', '/mnt/nas2', '/mnt/nas/usb/a', '/srv/media', '/srv/media/near'];
  assert.deepEqual(
    paths.filter((path) => isOnNetwork(path, mounts)),
    ['/mnt/nas/a', '/srv/media'],
  );
});

test('places fit together, the smallest first', () => {
  assert.deepEqual(fitting([{ bytes: 30 }, { bytes: 10 }, { bytes: 20 }], 100), [{ bytes: 10 }, { bytes: 20 }]);
});
