import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { isBelow, lacks, MAY, namesOf, TEMPORARY } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';

/** Ubuntu links this file into /run, and some libraries do not load without it. */
const RESOLVER = '/etc/resolv.conf';

/**
 * Lists the plain files that a program's variables name, such as a certificate. On a copy the program may still read
 * them, although their directory is hidden. Files in `replaced` directories are left out, because the program gets its
 * own version of those directories.
 */
export function namedFiles(
  environment: LaunchContract['environment'],
  replaced: readonly string[],
  runs: RunsAs | null,
): string[] {
  const replacedDirectories = [...replaced, ...TEMPORARY, '/proc', '/dev'].flatMap(namesOf);
  const values = Object.values(environment).flatMap((value) => ('literal' in value ? value.literal : []));
  const files = values.filter(isFile).map(namesOf);
  const outside = files.filter(
    (names) => !names.some((name) => replacedDirectories.some((directory) => isBelow(name, directory))),
  );
  // A mount would bypass the permissions of the parent directories, so keep only files that the user can reach anyway.
  const reachable = outside.filter((names) => names.every((name) => mayPass(dirname(name), runs)));
  return [...reachable.flat(), ...(isFile(RESOLVER) ? [realpathSync(RESOLVER)] : [])];
}

/**
 * Whether a variable's value is the path of a file. Paths with unusual characters are ignored, because some of those
 * cannot be written into a systemd unit.
 */
function isFile(value: string): boolean {
  try {
    return /^\/[\w./+@-]+$/.test(value) && statSync(value).isFile();
  } catch {
    return false;
  }
}

function mayPass(directory: string, runs: RunsAs | null): boolean {
  if (runs === null || directory === '/') return true;
  return !lacks(statSync(directory), runs, MAY.pass) && mayPass(dirname(directory), runs);
}
