import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

/** The directory of a control plane's programs, or why there is none on this machine. */
export type Programs = { readonly directory: string } | { readonly missing: string };

/** Every package by its address and digest: a newer one comes by a change of this file. */
const LOCK = fileURLToPath(new URL('../packages.txt', import.meta.url));
const CACHE = fileURLToPath(new URL('../../../node_modules/.cache', import.meta.url));
const INSTALL_MS = 180_000;
const PREFIX = join(
  CACHE,
  `control-plane-${createHash('sha256').update(readFileSync(LOCK)).digest('hex').slice(0, 12)}`,
);

/** Why the programs are neither here nor to be had; `false` otherwise. */
export function noPrograms(): string | false {
  if (existsSync(PREFIX)) return false;
  if (`${process.platform}-${process.arch}` !== 'linux-x64') return 'the packages are for Linux on x64';
  const found = (process.env['PATH'] ?? '').split(delimiter).some((place) => existsSync(join(place, 'micromamba')));
  return !found && 'micromamba, which installs the packages of a control plane, is not on the path';
}

/**
 * The programs of Kubernetes, etcd and Traefik: installed once, by micromamba from conda-forge, below
 * `node_modules`. Throws when what was downloaded is not what was pinned.
 */
export async function programs(): Promise<Programs> {
  const directory = join(PREFIX, 'bin');
  if (existsSync(directory)) return { directory };
  const missing = noPrograms();
  if (missing) return { missing };
  const [downloads, incoming] = [`${PREFIX}.downloads`, `${PREFIX}.incoming`];
  const argv = ['create', '--yes', '--no-rc', '--root-prefix', downloads, '--prefix', incoming, '--file', LOCK];
  try {
    await promisify(execFile)('micromamba', argv, { timeout: INSTALL_MS });
    renameSync(incoming, PREFIX);
    return { directory };
  } catch (error) {
    const { stdout = '', stderr = '' } = error as { readonly stdout?: string; readonly stderr?: string };
    const said = `${stdout}${stderr}`.trim();
    if (/incorrect SHA256/i.test(said)) throw error;
    return { missing: `the packages of a control plane could not be had: ${said.split('\n').at(-1) ?? String(error)}` };
  } finally {
    for (const path of [downloads, incoming]) rmSync(path, { recursive: true, force: true });
  }
}
