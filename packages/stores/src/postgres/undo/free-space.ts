import { readFile } from 'node:fs/promises';
import { freeBytesAt } from '@idunn/kernel';
import type { Session } from '../port.ts';

const WHERE = `SELECT pg_backend_pid() AS pid, current_database() AS database,
  pg_relation_filepath('pg_catalog.pg_class') AS path`;

/**
 * The free bytes on the disk of the session's database. PostgreSQL has no query for that, so Idunn looks at the
 * session's process. `null` if that is not on this machine, or is hidden.
 */
export async function freeBytesOfServer(session: Session): Promise<number | null> {
  const [row] = await session.query<{ pid: number; database: string; path: string }>(WHERE);
  if (row === undefined) return null;
  const { pid, database, path } = row;
  try {
    // The process names its database in its title.
    if (!(await readFile(`/proc/${pid}/cmdline`, 'utf8')).includes(` ${database} `)) return null;
    return await freeBytesAt(`/proc/${pid}/cwd/${path}`).catch(() =>
      path.startsWith('base/') ? freeByParent(pid) : null,
    );
  } catch {
    return null;
  }
}

/**
 * Finds the free space by the data directory in the arguments of the server's first process. Only root may follow
 * `cwd`.
 */
async function freeByParent(pid: number): Promise<number | null> {
  const parent = /^PPid:\s+(\d+)/m.exec(await readFile(`/proc/${pid}/status`, 'utf8'))?.[1];
  const directory = /\0-D\0(\/[^\0]*)/.exec(await readFile(`/proc/${parent}/cmdline`, 'utf8'))?.[1];
  return directory === undefined ? null : freeBytesAt(directory);
}
