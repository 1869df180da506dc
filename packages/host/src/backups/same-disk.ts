// Tells whether the off-site place is a folder that would be lost together with the data.
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { placeKindOf } from '@idunn/config';
import { type MountInfo, parseMounts } from '@idunn/stores';

/** A share that is out of reach blocks whoever looks into it, so these are known by their mounts alone. */
const OF_NETWORK = /^(?:nfs|cifs|smb|fuse\.|9p|ceph|autofs)/;

/** Whether the off-site place `url` is a folder that shares a disk with one of these directories. */
export function isOnDiskOf(url: string, directories: readonly string[]): boolean {
  if (placeKindOf(url) !== 'folder') return false;
  const mounts = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8'));
  const ofFolder = disksOf(url, mounts);
  return directories.some((directory) => disksOf(directory, mounts).some((disk) => ofFolder.includes(disk)));
}

/** For a path that does not exist, the disks on which it would be made. */
function disksOf(path: string, mounts: readonly MountInfo[]): readonly string[] {
  const written = mountOf(path, mounts);
  if (written !== undefined && OF_NETWORK.test(written.kind)) return [written.source];
  if (!existsSync(path)) return disksOf(dirname(path), mounts);
  const { kind, source = '' } = mountOf(realpathSync(path), mounts) ?? {};
  // Each dataset of ZFS and each subvolume of Btrfs has a device number of its own.
  if (kind === 'zfs') return [`zfs ${source.split('/')[0]}`];
  const device = kind === 'btrfs' && existsSync(source) ? statSync(source).rdev : statSync(path).dev;
  // See makedev(3).
  const [major, minor] = [(device >> 8) & 0xfff, (device & 0xff) | ((device >> 12) & 0xfff00)];
  return disksBelow(`/sys/dev/block/${major}:${minor}`);
}

/** Of two mounts at one point, the later hides the earlier. */
const mountOf = (path: string, mounts: readonly MountInfo[]): MountInfo | undefined =>
  mounts
    .filter(({ point }) => `${path}/`.startsWith(join(point, '/')))
    .toSorted((one, other) => one.point.length - other.point.length)
    .at(-1);

/** The whole disks that hold a block device, such as a partition or a logical volume. `entry` is its place in sysfs. */
export function disksBelow(entry: string): readonly string[] {
  if (!existsSync(entry)) return [basename(entry)];
  const device = realpathSync(entry);
  if (existsSync(join(device, 'partition'))) return disksBelow(dirname(device));
  const parts = existsSync(join(device, 'slaves')) ? readdirSync(join(device, 'slaves')) : [];
  return parts.length === 0 ? [basename(device)] : parts.flatMap((part) => disksBelow(join(device, 'slaves', part)));
}
