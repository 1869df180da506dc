import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, toNamespacedPath } from 'node:path';
import { ON_WINDOWS } from '../system/platform.ts';
import { type FileRight, isOwnedBy, otherWhoMay, privateDescriptor, sidAt } from './descriptor.ts';
import { windowsCalls } from './win32.ts';

/** The first component of a path at which another user could redirect it. */
export interface Untrusted {
  /** Names the component, without a final period. */
  readonly because: string;
  /** The remedy: `run COMMAND`, or advice to move the path. */
  readonly mend: string;
  /** The remedy is to move the path. */
  readonly needsMove?: boolean;
}

const security = windowsCalls('advapi32.dll', {
  GetFileSecurityW: 'int (str16, uint32, void *, uint32, void *)',
  GetKernelObjectSecurity: 'int (intptr, uint32, void *, uint32, void *)',
  GetTokenInformation: 'int (intptr, int, void *, uint32, void *)',
  SetFileSecurityW: 'int (str16, uint32, void *)',
});
const [OWNER, LIST, PROTECTED_LIST] = [0x1, 0x4, 0x8000_0004];
/** `GetCurrentProcessToken()`, and `TOKEN_USER`, whose SID follows a pointer and flags. */
const TOKEN = { own: -4, user: 1, sidAt: 16, bytes: 128 };
/** An access list has at most 64 KiB. */
const DESCRIPTOR_LIMIT_BYTES = 66_000;
const VERBS = { read: 'read', write: 'changed', replace: 'replaced' } as const;

export function ownSid(): string {
  const user = Buffer.alloc(TOKEN.bytes);
  const succeeded = security().GetTokenInformation(TOKEN.own, TOKEN.user, user, user.length, Buffer.alloc(4));
  if (succeeded === 0) throw new Error('Windows does not tell the user of this process');
  return sidAt(user, TOKEN.sidAt);
}

/** Whether this user or an administrator owns the object behind a handle. No other user can name them as its owner. */
export function isOwnObject(handle: number): boolean {
  const descriptor = Buffer.alloc(DESCRIPTOR_LIMIT_BYTES);
  const isRead =
    security().GetKernelObjectSecurity(handle, OWNER, descriptor, descriptor.length, Buffer.alloc(4)) !== 0;
  return isRead && isOwnedBy(descriptor, ownSid());
}

/** On Windows, restricts a file, or a directory and its future entries, to this user and administrators. */
export function makePrivate(path: string): void {
  if (
    ON_WINDOWS &&
    security().SetFileSecurityW(toNamespacedPath(path), PROTECTED_LIST, privateDescriptor(ownSid())) === 0
  ) {
    throw new Error(`the access list of ${path} cannot be set`);
  }
}

/**
 * Checks whether a file's Windows access list gives another user a right. An unreadable list counts as giving it (I10).
 */
export function sharedWith(path: string, right: FileRight = 'read'): Untrusted | null {
  const [descriptor, userSid] = [Buffer.alloc(DESCRIPTOR_LIMIT_BYTES), ownSid()];
  const name = toNamespacedPath(path);
  const isRead = security().GetFileSecurityW(name, OWNER | LIST, descriptor, descriptor.length, Buffer.alloc(4)) !== 0;
  const other = isRead ? otherWhoMay(descriptor, right, userSid) : 'whom its unreadable access list names';
  if (other === null) return null;
  const inherited = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? '(OI)(CI)' : '';
  const fullControl = `*${userSid}:${inherited}F`;
  const restrict = `run icacls "${path}" /reset, then icacls "${path}" /inheritance:r /grant "${fullControl}"`;
  // Every user may change a directory that was created in the root of a drive.
  const mend = right === 'replace' ? `move it out of ${path} or, if no other user needs that, ${restrict}` : restrict;
  return { because: `${path} can be ${VERBS[right]} by ${other}`, mend, needsMove: right === 'replace' };
}

/**
 * The Windows check for `PathTrust`: no other user may change the path's last component or replace a directory above
 * it.
 */
export function untrustedByLists(path: string): Untrusted | null {
  const isThere = existsSync(path);
  const above = [...new Set([path, isThere ? realpathSync.native(path) : path].flatMap(directoriesAbove))];
  const onTheWay = above.filter((directory) => existsSync(directory)).map((parent) => sharedWith(parent, 'replace'));
  return onTheWay.find((problem) => problem !== null) ?? (isThere ? sharedWith(path, 'write') : null);
}

/** Excludes the root of the drive, which cannot be renamed. */
const directoriesAbove = (path: string): readonly string[] =>
  dirname(dirname(path)) === dirname(path) ? [] : [...directoriesAbove(dirname(path)), dirname(path)];
