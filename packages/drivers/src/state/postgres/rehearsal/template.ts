import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { runProgram } from '@idunn/kernel/postgres';
import { makeDirectory, namesIn, placePrivate } from '../../../system/files.ts';
import { giveTo } from '../../../system/user/give.ts';
import { type RunsAs, userWords } from '../../../system/user/setpriv.ts';
import type { Programs } from '../programs.ts';

/** The superuser of a template, and its first password. A server replaces that before it opens its socket to others. */
export const SUPERUSER = 'rehearsal superuser';

const rootBecomes = (id: number): RunsAs | null =>
  process.geteuid?.() === 0 ? { uid: id, gid: id, stateGid: null } : null;

/**
 * The user of a root daemon's temporary servers. Distributions leave this id unassigned, so no other program can read
 * a copy. The account `postgres` would be a superuser of the machine's own server (P5).
 */
export const serverUser = (): RunsAs | null => rootBecomes(65_521);

/** `initdb` needs an account with a name. It sees no data. */
const NOBODY = 65_534;
const INITDB = ['--no-sync', '--auth=scram-sha-256', '--encoding=UTF8', '--locale=C', '--wal-segsize=1'];

/**
 * Returns the data directory of an empty server, which is ten times quicker to copy than to create. `root` keeps one
 * for each major version, until its programs change. Calls must not overlap.
 */
export async function templateOf({ directory, major }: Programs, root: string): Promise<string> {
  const { ino, size, mtimeMs } = await stat(join(directory, 'postgres'));
  const prefix = `template-${major}-`;
  const template = join(root, `${prefix}${ino}-${size}-${Math.floor(mtimeMs)}`);
  if (existsSync(template)) return template;
  for (const name of await namesIn(root)) if (name.startsWith(prefix)) await removeTree(join(root, name));
  const draft = join(root, randomUUID());
  const [data, password] = [join(draft, 'data'), join(draft, 'password')];
  const [creator, owner] = [rootBecomes(NOBODY), serverUser()];
  try {
    await makeDirectory(draft);
    await placePrivate(password, SUPERUSER);
    if (creator !== null) await giveTo(draft, creator);
    const [program, ...argv] = [...userWords(creator), join(directory, 'initdb')];
    await runProgram(program, [...argv, ...INITDB, `--username=${SUPERUSER}`, `--pwfile=${password}`, data]);
    if (owner !== null) await giveTo(draft, owner);
    await rename(data, template);
    return template;
  } finally {
    await removeTree(draft);
  }
}
