// Decides which files of an image need wider permissions, so that the binding's user can run the image.
import { posix } from 'node:path';
import type { TarHeader } from '@idunn/release/tar';
import { IMAGE_GROUP } from '../../runtime/containers/model.ts';

/** Raise this whenever the rules for permission layers change. Builds reuse the layers made under the same version. */
export const RULES_VERSION = 1;

const UNTOUCHED_PATHS = /^\/(?:$|(?:proc|sys|dev|tmp)(?:\/|$)|etc\/(?:g?shadow-?|hosts|hostname|resolv\.conf)$)/;
const SYSTEM_PATHS = /^\/(?:usr|s?bin|lib\w*|var\/lib\/(?:apt|dpkg|rpm))(?:\/|$)/;
/** Where web servers keep files that their entrypoints change. */
const WEB_SERVER_PATHS = /^\/usr\/(?:share\/nginx|local\/(?:apache2|tomcat|openresty))(?:\/|$)/;
/** Tens of thousands of directories that no program writes to. */
const PACKAGE_PATHS = /\/(?:node_modules|site-packages|gems|\.cache|\.npm|vendor)\/[^.]/;
/** A file above this size is copied into the permission layer only if the program could not read it otherwise. */
const SMALL_BYTES = 16_384;

/**
 * An image expects to run as root or as its `USER`, but Idunn runs it as the binding's user. Returns an entry that
 * gives the owner's permissions to `IMAGE_GROUP`, which the program joins. Returns `null` if the file needs no change.
 */
export function openedEntry(header: TarHeader, workingDirectory: string): TarHeader | null {
  const { type, uid = 0, mode = 0, size = 0 } = header;
  const path = posix.resolve('/', header.name);
  if (UNTOUCHED_PATHS.test(path) || (type !== 'file' && type !== 'directory')) return null;

  const ownerBits = (mode >> 6) & 0o7;
  // The owner may read or execute the file, and other users may not.
  const isClosedToOthers = (ownerBits & 0o5 & ~mode) !== 0;
  const isOfApp = uid !== 0 || `${path}/`.startsWith(`${workingDirectory}/`) || WEB_SERVER_PATHS.test(path);
  const mayBeWritten =
    type === 'directory'
      ? isOfApp || !SYSTEM_PATHS.test(path)
      : size <= SMALL_BYTES && (uid !== 0 || /^\/(?:etc\/nginx|var\/log)\//.test(path));
  if (!isClosedToOthers && (!mayBeWritten || PACKAGE_PATHS.test(path))) return null;
  const { mtime = new Date(0) } = header;
  return { name: path.slice(1), type, size, mtime, uid, gid: IMAGE_GROUP, mode: (mode & 0o1707) | (ownerBits << 3) };
}

/** Returns the home of the image's `USER`, or `null` if `accounts`, the image's `/etc/passwd`, names no real one. */
export function homeOf(user: string, accounts: string): string | null {
  const [name = ''] = (user || '0').split(':');
  const rows = accounts.split('\n').map((line) => line.split(':'));
  const home = rows.find((row) => row[0] === name || row[2] === name)?.[5] ?? '';
  return /^\/(?!nonexistent$|dev\/)[\w./-]+$/.test(home) ? home : null;
}
