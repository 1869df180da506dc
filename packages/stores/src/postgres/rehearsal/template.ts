import { join } from 'node:path';
import { runProgram } from '@idunn/kernel/postgres';
import { giveTo } from '@idunn/system';
import { placePrivate } from '@idunn/system/files';
import { userWords } from '@idunn/system/user/setpriv';
import { keptTemplate, rootBecomes } from '../../server/temporary.ts';
import type { Programs } from '../programs.ts';

/** The superuser of a template, and its first password. A server replaces that before it opens its socket to others. */
export const SUPERUSER = 'rehearsal superuser';

/** `initdb` needs an account with a name. It sees no data. */
const NOBODY = 65_534;
const INITDB = ['--no-sync', '--auth=scram-sha-256', '--encoding=UTF8', '--locale=C', '--wal-segsize=1'];

export function templateOf({ directory, major }: Programs, root: string): Promise<string> {
  return keptTemplate(root, String(major), join(directory, 'postgres'), async (draft, data) => {
    const password = join(draft, 'password');
    const creator = rootBecomes(NOBODY);
    await placePrivate(password, SUPERUSER);
    if (creator !== null) await giveTo(draft, creator);
    const [program, ...argv] = [...userWords(creator), join(directory, 'initdb')];
    await runProgram(program, [...argv, ...INITDB, `--username=${SUPERUSER}`, `--pwfile=${password}`, data]);
  });
}
