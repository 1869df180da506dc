import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SetupFacts } from './model.ts';

const DEFAULT = 1_024;
/** In the order of sysctl.d(5): for files with the same name, the first directory wins. */
const DIRECTORIES = ['/etc/sysctl.d', '/usr/local/lib/sysctl.d', '/usr/lib/sysctl.d'];
const SETTING = /^\s*-?net[./]ipv4[./]ip_unprivileged_port_start\s*=\s*(\d+)\s*$/gm;

/**
 * The lowest unprivileged port, now and after a reboot. Both matter: a value set only with `sysctl` is lost at a
 * reboot, and the routes would then fail.
 */
export async function lowestPort(directories: readonly string[] = DIRECTORIES): Promise<SetupFacts['lowestPort']> {
  const files = new Map<string, string>();
  for (const directory of directories.toReversed()) {
    for (const name of await readdir(directory).catch(() => [])) files.set(name, join(directory, name));
  }
  const names = [...files.keys()].filter((name) => name.endsWith('.conf')).toSorted();
  const texts = await Promise.all(names.map((name) => text(files.get(name) ?? '')));
  const atBoot = [...texts.join('\n').matchAll(SETTING)].at(-1)?.[1];
  const now = await text('/proc/sys/net/ipv4/ip_unprivileged_port_start');
  return { now: now === '' ? DEFAULT : Number(now), atBoot: Number(atBoot ?? DEFAULT) };
}

const text = (file: string): Promise<string> => readFile(file, 'utf8').catch(() => '');
