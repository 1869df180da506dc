import type { Stats } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { outputOf } from '../programs/run.ts';
import { ON_WINDOWS } from '../system/platform.ts';
import { type Untrusted, untrustedByLists } from './access-list.ts';
import { libc } from './libc.ts';

export type { Untrusted };

const [GROUP_WRITES, OTHERS_WRITE, STICKY] = [0o020, 0o002, 0o1000];
/** How many symlinks one path may pass through. Linux has the same limit. */
const LINK_LIMIT = 40;
const GETENT = { limitMs: 5_000, limitBytes: 64 * 2 ** 20 };
/**
 * This directory may be group-writable: Ubuntu lets its log daemon's group write here, and restores that permission at
 * each boot.
 */
const SYSTEM_LOGS = '/var/log';

/**
 * Checks that only one user and root control what a path resolves to. Every directory and link on the path, and its
 * last component, must belong to one of them and be writable by nobody else. A group with no other member counts as the
 * user. The path may pass through a sticky directory such as /tmp. Results are cached, so create a new instance for
 * each use.
 */
export class PathTrust {
  readonly #uid: number;
  readonly #statuses = new Map<string, Promise<Stats | null>>();
  readonly #members = new Map<number, Promise<string | null>>();

  constructor(uid: number = process.geteuid?.() ?? 0) {
    this.#uid = uid;
  }

  /**
   * Returns `null` if the reachable part of the path is trusted. A missing or inaccessible path fails later, when it is
   * opened.
   */
  check(path: string): Promise<Untrusted | null> {
    return this.#walk(path, 'own');
  }

  /** The first of these paths that is not trusted; `null` when all are. */
  async checkAll(paths: readonly string[]): Promise<(Untrusted & { readonly path: string }) | null> {
    for (const path of paths) {
      const untrusted = await this.check(path);
      if (untrusted !== null) return { ...untrusted, path };
    }
    return null;
  }

  /** For a directory that is given to another user: checks that no other user, including that one, can replace it. */
  checkWayTo(path: string): Promise<Untrusted | null> {
    return this.#walk(path, 'given');
  }

  /**
   * Checks each component of the path, following symlinks. With `given`, the last component belongs to another user, so
   * its parent is checked in its place.
   */
  async #walk(path: string, end: 'own' | 'given'): Promise<Untrusted | null> {
    if (ON_WINDOWS) return untrustedByLists(resolve(path));
    const names = ['.', ...segments(resolve(path))];
    let parent = '/';
    let links = 0;
    for (let name = names.shift(); name !== undefined && links <= LINK_LIMIT; name = names.shift()) {
      const current = join(parent, name);
      const status = await this.#statusOf(current);
      const isEnd = names.length === 0 && status?.isSymbolicLink() !== true;
      if (isEnd && end === 'given') return this.#judge(parent, 'end');
      if (status === null) return null;
      const untrusted = await this.#judge(current, isEnd ? 'end' : 'way');
      if (untrusted !== null) return untrusted;
      if (status.isSymbolicLink()) {
        const target = await readlink(current);
        links += 1;
        names.unshift(...segments(target));
        if (target.startsWith('/')) parent = '/';
      } else parent = current;
    }
    return null;
  }

  async #judge(path: string, role: 'way' | 'end'): Promise<Untrusted | null> {
    const status = await this.#statusOf(path);
    if (status === null) return null;
    const { uid, gid, mode } = status;
    // A parent directory may be another user's home, so do not advise changing its owner or mode.
    const needsMove = role === 'way' && uid !== this.#uid && uid !== 0;
    const untrusted = (what: string, command: string): Untrusted => ({
      because: `${path} ${what}`,
      needsMove,
      mend: needsMove ? `move it out of ${path}` : `run ${command} ${quotedPath(path)}`,
    });

    // In a user namespace, the machine's root has a different uid, so the owner of `/` is trusted too.
    if (uid !== this.#uid && uid !== 0 && uid !== (await this.#statusOf('/'))?.uid) {
      const [name = uid] = (await getent('passwd', String(uid)))?.[0] ?? [];
      return untrusted(`belongs to user ${name}`, `chown -h ${this.#uid === 0 ? 'root' : this.#uid}`);
    }

    if (status.isSymbolicLink() || (role === 'way' && (mode & STICKY) !== 0)) return null;
    if ((mode & OTHERS_WRITE) !== 0) return untrusted('is writable by everybody', 'chmod go-w');
    if ((mode & GROUP_WRITES) === 0 || path === SYSTEM_LOGS) return null;
    const other = hasAcl(path)
      ? 'whom its access list names'
      : await cached(this.#members, gid, () => otherMember(gid, this.#uid));
    return other === null ? null : untrusted(`is writable by ${other}`, 'chmod g-w');
  }

  #statusOf(path: string): Promise<Stats | null> {
    return cached(this.#statuses, path, () => lstat(path).catch(() => null));
  }
}

const segments = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

/** Quotes a path as one argument of a command for the user to paste. */
export const quotedPath = (path: string): string =>
  /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;

/** With an ACL, the group bits are the mask and apply to everyone whom the ACL names. */
const hasAcl = (path: string): boolean =>
  (libc()?.getxattr(path, 'system.posix_acl_access', Buffer.alloc(1), 0n) ?? 0n) > 0n;

/** Describes a member of the group other than the user and root. Returns `null` if there is none. */
async function otherMember(gid: number, uid: number): Promise<string | null> {
  const [groups, users] = await Promise.all([getent('group', String(gid)), getent('passwd')]);
  if (groups === null || users === null) return `group ${gid}, whose members cannot be looked up`;
  const [group = gid, , , listed = ''] = groups[0] ?? [];
  const trusted = users.filter(([, , number]) => number === '0' || number === String(uid)).map(([name]) => name);
  const primary = users.filter((user) => user[3] === String(gid)).map(([name]) => name);
  const other = [...listed.split(','), ...primary].find((name) => name !== '' && !trusted.includes(name));
  return other === undefined ? null : `${other}, who is in its group ${group}`;
}

/** Looks up users or groups, and splits each line into its fields. Returns `null` if the lookup fails. */
async function getent(...words: readonly string[]): Promise<readonly (readonly string[])[] | null> {
  try {
    const stdout = await outputOf('/usr/bin/getent', words, GETENT);
    return stdout.split('\n').map((line) => line.split(':'));
  } catch (error) {
    const isNotFound = (error as { code?: unknown }).code === 2;
    return isNotFound ? [] : null;
  }
}

function cached<K, V>(cache: Map<K, V>, key: K, find: () => V): V {
  const value = cache.get(key) ?? find();
  cache.set(key, value);
  return value;
}
