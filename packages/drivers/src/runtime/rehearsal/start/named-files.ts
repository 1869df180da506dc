import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { isBelow, lacks, MAY, namesOf, TEMPORARY } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';

/** Ubuntu links this file into /run, and some libraries do not load without it. */
const RESOLVER = '/etc/resolv.conf';

/**
 * The plain files that a program's variables name, such as a certificate. It may read them on a copy too, although
 * their directory is hidden. Files in `replaced` directories are left out, because the program has its own of those.
 */
export function namedFiles(
  environment: LaunchContract['environment'],
  replaced: readonly string[],
  runs: RunsAs | null,
): string[] {
  const own = [...replaced, ...TEMPORARY, '/proc', '/dev'].flatMap(namesOf);
  const values = Object.values(environment).flatMap((value) => ('literal' in value ? value.literal : []));
  const files = values.filter(isFile).map(namesOf);
  const outside = files.filter((names) => !names.some((name) => own.some((directory) => isBelow(name, directory))));
  // A mount leads past closed directories, so the program's user must be able to pass them as they are.
  const reachable = outside.filter((names) => names.every((name) => mayPass(dirname(name), runs)));
  return [...reachable.flat(), ...(isFile(RESOLVER) ? [realpathSync(RESOLVER)] : [])];
}

/**
 * Whether a variable's value is the path of a file. Only plain characters count, because a systemd unit could not hold
 * every other.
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
