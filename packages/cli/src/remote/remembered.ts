// The server of a repository, in its Git configuration. That file is not committed, so no commit can send a colleague's
// secrets to another machine (I11).
import { execFile } from 'node:child_process';
import { readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { hostOf } from './host.ts';
import type { SshDestination } from './ssh.ts';

export const HOST_SETTING = 'idunn.host';
const FLEET_SETTING = 'idunn.fleet';

export interface RememberedServer {
  readonly host: string;
  /** The fleet's directory on the server, if it is not the default one. */
  readonly fleet: string | null;
}

function gitConfig(directory: string, ...words: readonly string[]): Promise<string | null> {
  return new Promise((resolve) => {
    execFile('git', ['-C', directory, 'config', '--local', ...words], (error, out) =>
      resolve(error === null ? out.trim() : null),
    );
  });
}

/** Every command asks this, so Git is started only if the setting may exist. */
async function mayRemember(directory: string): Promise<boolean> {
  const found = await stat(join(directory, '.git')).catch(() => null);
  if (found === null) return dirname(directory) !== directory && mayRemember(dirname(directory));
  // A linked work tree or a submodule has its configuration elsewhere.
  if (!found.isDirectory()) return true;
  return /\[idunn\]/i.test(await readFile(join(directory, '.git/config'), 'utf8').catch(() => ''));
}

export async function rememberedServer(directory: string): Promise<RememberedServer | null> {
  const host = (await mayRemember(directory)) ? await gitConfig(directory, '--get', HOST_SETTING) : null;
  return host ? { host, fleet: (await gitConfig(directory, '--get', FLEET_SETTING)) || null } : null;
}

export const isRemembered = (remembered: RememberedServer | null, { host, fleet }: SshDestination): boolean =>
  remembered !== null && hostOf(remembered.host)?.url === host.url && remembered.fleet === fleet;

/** False outside a repository. */
export async function rememberServer(directory: string, { host, fleet }: RememberedServer): Promise<boolean> {
  await gitConfig(directory, ...(fleet === null ? ['--unset', FLEET_SETTING] : [FLEET_SETTING, fleet]));
  return (await gitConfig(directory, HOST_SETTING, host)) !== null;
}
