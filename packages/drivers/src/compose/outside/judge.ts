// Decides which paths of the machine are an app's own data, and which of them fit into its backups. Pure.
import { isWithin } from '@idunn/kernel';
import type { MountInfo } from '@idunn/stores';

/** Directories that hold the folders of many programs. A folder below one of them may well be an app's own. */
const COMMON = /^\/(?:etc|home|home\/[^/]+|root|tmp|usr|usr\/local|usr\/share|var|var\/(?:cache|lib|log|spool|tmp))?$/;
/** The system's programs, logins and services, with all that lies below them. */
const OF_SYSTEM = [
  /^\/(?:boot|(?:usr\/)?(?:s?bin|lib\d*))\//,
  /^\/(?:root|home\/[^/]+)\/\.ssh\//,
  /^\/var\/(?:log\/journal|lib\/(?:containerd|dpkg|rpm|systemd))\//,
  /^\/etc\/(?:g?shadow|group|passwd|pam\.d|ssh|ssl\/certs|sudoers[^/]*)\//,
  /^\/etc\/(?:cron[^/]*|docker|fstab|hostname|hosts|machine-id|resolv\.conf|systemd)\//,
];
const NETWORK_TYPES = [
  /^(?:nfs\d?|cifs|smb3?|smbfs|ceph|glusterfs|lustre|afs|davfs)$/,
  /^fuse\.(?:sshfs|rclone|s3fs|gcsfuse|glusterfs|ceph-fuse|juicefs|davfs|mountpoint-s3)$/,
];

/**
 * A place needs this many times its size: for the snapshot, for a packed backup, and for the copy of a rehearsal or a
 * restore.
 */
const COPIES = 3;

export const isNetworkType = (type: string): boolean => NETWORK_TYPES.some((pattern) => pattern.test(type));

/** Whether a path lies on a network's file system, or has one mounted inside it. */
export function isOnNetwork(path: string, mounts: readonly MountInfo[]): boolean {
  const above = mounts.filter(({ point }) => point === '/' || isWithin(path, point));
  // Of two mounts at one point, the later one hides the other.
  const own = above.toSorted((one, other) => one.point.length - other.point.length).slice(-1);
  return [...own, ...mounts.filter(({ point }) => isWithin(point, path))].some(({ kind }) => isNetworkType(kind));
}

/** `engine` is the directory of Docker's images. A volume's files in it are data. */
export function isOfSystem(path: string, engine: string | null): boolean {
  if (COMMON.test(path) || OF_SYSTEM.some((pattern) => pattern.test(`${path}/`))) return true;
  if (engine === null || !overlaps(path, engine)) return false;
  return !/^\/volumes\/[^/]+\/_data(?:\/|$)/.test(path.slice(engine.length));
}

export const overlaps = (one: string, other: string): boolean => isWithin(one, other) || isWithin(other, one);

/** The places that fit together into `roomBytes`. The smallest come first, so a media library displaces no database. */
export function fitting<Place extends { readonly bytes: number }>(
  places: readonly Place[],
  roomBytes: number,
): readonly Place[] {
  let neededBytes = 0;
  return places
    .toSorted((one, other) => one.bytes - other.bytes)
    .filter(({ bytes }) => {
      neededBytes += COPIES * bytes;
      return neededBytes <= roomBytes;
    });
}
