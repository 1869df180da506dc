import { execFile } from 'node:child_process';
import type { Stats } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { ON_WINDOWS } from '../system/platform.ts';
import { type Untrusted, untrustedByLists } from './access-list.ts';
import { libc } from './libc.ts';

export type { Untrusted };

const [GROUP_WRITES, OTHERS_WRITE, STICKY] = [0o020, 0o002, 0o1000];
/** As the kernel's own. */
const LINK_LIMIT = 40;
const GETENT = { timeout: 5_000, maxBuffer: 64 * 2 ** 20 };
/** Ubuntu lets its log daemon's group write here, and puts that back at each boot. */
const SYSTEM_LOGS = '/var/log';

/**
 * Judges whether only one user and root decide what a path leads to: each directory and link on its way, and its end,
 * belongs to one of them and is writable by nobody else. A group without another member counts as the user. A sticky
 * directory such as /tmp may lie on the way. What it saw is remembered, so make one for each occasion.
 */
export class PathTrust {
  readonly #uid: number;
  readonly #statuses = new Map<string, Promise<Stats | null>>();
  readonly #members = new Map<number, Promise<string | null>>();

  constructor(uid: number = process.geteuid?.() ?? 0) {
    this.#uid = uid;
  }

  /** `null`: trusted as far as it can be reached. Whoever opens it is told when it is missing or closed. */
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

  /** For a directory that is given to another user: nobody else, that user included, can put another in its place. */
  checkWayTo(path: string): Promise<Untrusted | null> {
    return this.#walk(path, 'given');
  }

  async #walk(path: string, end: 'own' | 'given'): Promise<Untrusted | null> {
    if (ON_WINDOWS) return untrustedByLists(resolve(path));
    const names = ['.', ...namesOf(resolve(path))];
    let above = '/';
    let links = 0;
    for (let name = names.shift(); name !== undefined && links <= LINK_LIMIT; name = names.shift()) {
      const at = join(above, name);
      const status = await this.#statusOf(at);
      const isEnd = names.length === 0 && status?.isSymbolicLink() !== true;
      if (isEnd && end === 'given') return this.#judge(above, 'end');
      if (status === null) return null;
      const untrusted = await this.#judge(at, isEnd ? 'end' : 'way');
      if (untrusted !== null) return untrusted;
      if (status.isSymbolicLink()) {
        const aim = await readlink(at);
        links += 1;
        names.unshift(...namesOf(aim));
        if (aim.startsWith('/')) above = '/';
      } else above = at;
    }
    return null;
  }

  async #judge(path: string, role: 'way' | 'end'): Promise<Untrusted | null> {
    const status = await this.#statusOf(path);
    if (status === null) return null;
    const { uid, gid, mode } = status;
    // What lies above may be somebody's home, which is theirs to keep.
    const untrusted = (what: string, command: string): Untrusted => ({
      because: `${path} ${what}`,
      mend:
        role === 'way' && uid !== this.#uid && uid !== 0
          ? `move it out of ${path}`
          : `run ${command} ${quotedPath(path)}`,
    });
    // In a user namespace the machine's root has another number.
    if (uid !== this.#uid && uid !== 0 && uid !== (await this.#statusOf('/'))?.uid) {
      const [name = uid] = (await entries('passwd', String(uid)))?.[0] ?? [];
      return untrusted(`belongs to user ${name}`, `chown -h ${this.#uid === 0 ? 'root' : this.#uid}`);
    }
    if (status.isSymbolicLink() || (role === 'way' && (mode & STICKY) !== 0)) return null;
    if ((mode & OTHERS_WRITE) !== 0) return untrusted('is writable by everybody', 'chmod go-w');
    if ((mode & GROUP_WRITES) === 0 || path === SYSTEM_LOGS) return null;
    const other = hasAcl(path)
      ? 'whom its access list names'
      : await remembered(this.#members, gid, () => otherMember(gid, this.#uid));
    return other === null ? null : untrusted(`is writable by ${other}`, 'chmod g-w');
  }

  #statusOf(path: string): Promise<Stats | null> {
    return remembered(this.#statuses, path, () => lstat(path).catch(() => null));
  }
}

const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

/** A path as one word of a command that a person pastes. */
export const quotedPath = (path: string): string =>
  /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;

/** With an access list the group's bits are its mask, and stand for everybody whom it names. */
const hasAcl = (path: string): boolean =>
  (libc()?.getxattr(path, 'system.posix_acl_access', Buffer.alloc(1), 0n) ?? 0n) > 0n;

/** Somebody in the group who is neither the user nor root, in words; `null` when there is nobody. */
async function otherMember(gid: number, uid: number): Promise<string | null> {
  const [groups, users] = await Promise.all([entries('group', String(gid)), entries('passwd')]);
  if (groups === null || users === null) return `group ${gid}, whose members cannot be looked up`;
  const [group = gid, , , listed = ''] = groups[0] ?? [];
  const own = users.filter(([, , number]) => number === '0' || number === String(uid)).map(([name]) => name);
  const primary = users.filter((user) => user[3] === String(gid)).map(([name]) => name);
  const other = [...listed.split(','), ...primary].find((name) => name !== '' && !own.includes(name));
  return other === undefined ? null : `${other}, who is in its group ${group}`;
}

/** `null` when the machine does not say. */
async function entries(...words: readonly string[]): Promise<readonly (readonly string[])[] | null> {
  try {
    const { stdout } = await promisify(execFile)('/usr/bin/getent', words, GETENT);
    return stdout.split('\n').map((line) => line.split(':'));
  } catch (error) {
    const isNotFound = (error as { code?: unknown }).code === 2;
    return isNotFound ? [] : null;
  }
}

function remembered<K, V>(known: Map<K, V>, key: K, find: () => V): V {
  const value = known.get(key) ?? find();
  known.set(key, value);
  return value;
}
