import { existsSync } from 'node:fs';
import { readFile, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { FleetDirectories } from '@idunn/client';
import { namesIn } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';

/**
 * What Idunn creates in each of its directories. `fleet.toml` may name a directory that holds other things too, so
 * nothing else is deleted. The records and keys are deleted last. Until then a daemon can start, and the command can be
 * repeated.
 */
const OWN: readonly (readonly [keyof FleetDirectories, RegExp])[] = [
  ['cache', /^(?:git|stages|tools|builds|exports|inputs|steps|prebuilt|arriving|installed)$/],
  ['releases', /^(?:[0-9a-f]{64}|plans|packages|tools|\.rehearsals|\.copies|\.compiled|\.revoked|\.idunn)$/],
  ['logs', /^(?:observer|daemon\.out|(?:daemon|router|attendant)\.log(?:\.\d+|\.stderr)?)$/],
  ['runtime', /^(?:a|deploy-keys|own|gone|digests|observer|(?:operator|router|attendant)\.sock(?:\..+)?)$/],
  ['state', /^(?:adoptions|freezes|holds|observer|rehearsals|copies|(?:router|attendant)\.json(?:\..+)?)$/],
  ['cache', /^(?:fingerprints|subjects|transfers|last-builds|tool-caches|\.roots)$/],
  ['logs', /^router\.access$/],
  ['state', /^(?:route-settings|reserve|usage|deployment-logs|notify\.json(?:\..+)?)$/],
  ['releases', /^(?:set-aside|\.roots)$/],
  ['runtime', /^copiers$/],
  ['state', /^region-copies$/],
  ['state', /^managed$/],
  ['state', /^firewall\.json(?:\.new)?$/],
  ['runtime', /^(?:nomad|files\.sock)$/],
  ['logs', /^file-server\.log\.stderr$/],
  ['state', /^sites\.json(?:\.new)?$/],
  ['state', /^images$/],
  ['releases', /^\.database-copies$/],
  ['state', /^\.database-copies$/],
  ['runtime', /^\.pg$/],
  ['releases', /^\.project-images$/],
  ['runtime', /^(?:frozen|projects|project-execs|project-images)$/],
  ['state', /^\.scratch$/],
  ['state', /^\.(?:restoring|replaced-.+|idunn-scratch-\d+)$/],
  ['state', /^(?:acme|packages|pushes|proxies|keys|secrets\.key(?:\.next)?|records\.sqlite(?:[-.].+)?)$/],
];

/**
 * Deletes the files of a stopped fleet, and each of its directories that is then empty. Returns the entries left in the
 * other directories.
 */
export async function removeFleetFiles(directories: FleetDirectories): Promise<readonly string[]> {
  // The secrets that stay with the data are of no use without their key.
  const kept = existsSync(join(directories.state, 'kept-secrets.json')) ? 'secrets.key' : null;
  for (const [name, own] of OWN) {
    // The daemon has deleted every release that it sealed, so one that is left belongs to another fleet.
    if (name === 'releases' && (await hasSealedRelease(directories.releases))) continue;
    const entries = (await namesIn(directories[name])).filter((entry) => own.test(entry) && entry !== kept);
    for (const entry of entries) await removeTree(join(directories[name], entry));
  }
  // Each removed site has already deleted its own directory. Another fleet's site may still be there.
  await rmdir(join(directories.releases, 'sites')).catch(() => undefined);
  // These are removed only if empty. An application may keep its own files under `migrations`, and `projects` may hold
  // files that were saved from containers.
  for (const name of ['migrations/runs', 'migrations', 'projects'])
    await rmdir(join(directories.state, name)).catch(() => undefined);
  const left: string[] = [];
  // Longest first, because one directory may be inside another.
  for (const directory of [...new Set(Object.values(directories))].toSorted((a, b) => b.length - a.length)) {
    const entries = await namesIn(directory);
    left.push(...entries.map((entry) => join(directory, entry)));
    if (entries.length > 0) continue;
    // A mount point, or a directory whose parent belongs to another user, cannot be removed.
    await rmdir(directory).catch(({ code }: NodeJS.ErrnoException) => code === 'ENOENT' || left.push(directory));
  }
  return left.toSorted();
}

/** `.roots` is searched too, because it has the links to releases that lie in a service's own root. */
async function hasSealedRelease(releases: string): Promise<boolean> {
  for (const place of [releases, join(releases, '.roots')]) {
    const names = (await namesIn(place)).filter((name) => /^[0-9a-f]{64}$/.test(name));
    if (names.some((name) => existsSync(join(place, name, 'release.json')))) return true;
  }
  return false;
}

/** Whether a process is running. A zombie does not count. */
export async function isRunning(pid: number): Promise<boolean> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => null);
  return stat !== null && !stat.slice(stat.lastIndexOf(')')).startsWith(') Z');
}
