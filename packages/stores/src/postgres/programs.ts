import { existsSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { basename, delimiter, dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { runProgram } from '@idunn/kernel/postgres';
import { installedServers } from '@idunn/system/installed-servers';
import type { Session } from './port.ts';

/** One installation of PostgreSQL. */
export interface Programs {
  /** The directory of the programs. Its path has no symbolic links. */
  readonly directory: string;
  readonly major: number;
}

const CLIENT = ['pg_dump', 'pg_restore', 'psql'];
const NEEDED = { client: CLIENT, server: [...CLIENT, 'initdb', 'postgres'] } as const;
type Need = keyof typeof NEEDED;

/** Where packages put each version: Debian and Ubuntu, postgresql.org's for RHEL, and SUSE. */
const LAYOUTS = [
  ['/usr/lib/postgresql', /^\d+$/],
  ['/usr', /^pgsql-\d+$/],
  ['/usr/lib', /^postgresql\d+$/],
] as const;

export async function majorOf(session: Session): Promise<number> {
  const [row] = await session.query<{ server_version_num: string }>('SHOW server_version_num');
  return Math.floor(Number(row?.server_version_num) / 10_000);
}

/**
 * Finds the programs for a server of this major version. A `server` must have that version, to behave the same. As a
 * `client`, the next newer one will do. Each use looks again, so that a later installation is noticed.
 */
export async function findPrograms(
  major: number,
  need: Need,
  path?: string,
  state?: StateContract,
): Promise<Outcome<Programs>> {
  const installed = await installedPrograms(need, path);
  const fitting = installed.filter((installation) =>
    need === 'server' ? installation.major === major : installation.major >= major,
  );
  // A server that Idunn does not run may have extensions that only the machine's packages bring. So those packages are
  // preferred to Idunn's installations.
  const isForeign = state?.postgres !== undefined && !('within' in state.postgres.secret);
  const idunnDirectories = isForeign
    ? await Promise.all(installedServers('postgres').map((bin) => realpath(bin).catch(() => bin)))
    : [];
  const chosen = fitting.find(({ directory }) => !idunnDirectories.includes(directory)) ?? fitting[0];
  if (chosen !== undefined) return ok(chosen);

  const otherVersions = [...new Set(installed.map((installation) => installation.major))].join(' and ');
  const installedHint = otherVersions && `; it has ${otherVersions}`;
  const reason = `This machine lacks the ${need} programs of PostgreSQL ${major}${installedHint}.`;
  return refused(refusal('postgres-programs-missing', reason, { remedy: howToInstall(major, need) }));
}

/** Every installation of Idunn's, on the PATH or in a known layout, oldest first. */
export async function installedPrograms(need: Need, path = process.env['PATH'] ?? ''): Promise<readonly Programs[]> {
  const places = [...installedServers('postgres'), ...path.split(delimiter), '/usr/bin', '/usr/local/pgsql/bin'];
  for (const [parent, pattern] of LAYOUTS) {
    const names = await readdir(parent).catch(() => []);
    places.push(...names.filter((name) => pattern.test(name)).map((name) => join(parent, name, 'bin')));
  }
  const links = places.flatMap((place) => findProgram('pg_dump', place) ?? []);
  const files = [...new Set(await Promise.all(links.map((link) => realpath(link))))];
  // On Debian, /usr/bin/pg_dump leads to a wrapper that chooses a version by itself.
  const directories = files.filter((file) => basename(file) === 'pg_dump').map((file) => dirname(file));
  const complete = directories.filter((directory) =>
    NEEDED[need].every((name) => findProgram(name, directory) !== null),
  );
  return (await Promise.all(complete.map(identify))).flat().toSorted((a, b) => a.major - b.major);
}

async function identify(directory: string): Promise<readonly Programs[]> {
  const version = await runProgram(join(directory, 'pg_dump'), ['--version'], { deadlineMs: 30_000 }).catch(() => '');
  const major = /\(PostgreSQL\) (\d+)/.exec(version)?.[1];
  return major === undefined ? [] : [{ directory, major: Number(major) }];
}

function howToInstall(major: number, need: Need): string {
  const command = existsSync('/usr/bin/dnf')
    ? `dnf install postgresql${major}${need === 'server' ? `-server postgresql${major}-contrib` : ''}`
    : `apt install postgresql${need === 'server' ? '' : '-client'}-${major}`;
  return `Run sudo ${command}. If it is not found, add the repository from https://www.postgresql.org/download/.`;
}
