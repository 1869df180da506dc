// Remembers a repository's server in its Git configuration. That file is not committed, so no commit can send a
// colleague's secrets to another machine (I11).
import { readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { POINTER_FILE } from '@idunn/client';
import { runToEnd } from '@idunn/kernel/programs';
import { hostOf } from './host.ts';
import type { SshDestination } from './ssh.ts';

export const HOST_SETTING = 'idunn.host';
const FLEET_SETTING = 'idunn.fleet';

export interface RememberedServer {
  readonly host: string;
  /** The fleet's directory on the server, if it is not the default one. */
  readonly fleet: string | null;
}

async function gitConfig(directory: string, ...words: readonly string[]): Promise<string | null> {
  const { error, stdout } = await runToEnd('git', ['-C', directory, 'config', '--local', ...words]);
  return error === null ? stdout.trim() : null;
}

/** Finds the repository's `.git`. Returns `null` outside a repository, or if `.idunn.toml` names a local fleet. */
async function findGit(directory: string): Promise<string | null> {
  const [pointer, git] = await Promise.all(
    [POINTER_FILE, '.git'].map((name) => stat(join(directory, name)).catch(() => null)),
  );
  if (pointer) return null;
  if (git) return join(directory, '.git');
  return dirname(directory) === directory ? null : findGit(dirname(directory));
}

export async function rememberedServer(directory: string): Promise<RememberedServer | null> {
  const git = await findGit(directory);
  // Every command calls this, so Git is started only if the setting may exist. In a linked work tree, `.git` is a file
  // and the read fails, so Git is asked anyway.
  const mayHave = git !== null && /\[idunn\]/i.test(await readFile(join(git, 'config'), 'utf8').catch(() => '[idunn]'));
  const host = mayHave ? await gitConfig(directory, '--get', HOST_SETTING) : null;
  return host ? { host, fleet: (await gitConfig(directory, '--get', FLEET_SETTING)) || null } : null;
}

export const isRemembered = (remembered: RememberedServer | null, { host, fleet }: SshDestination): boolean =>
  remembered !== null && hostOf(remembered.host)?.url === host.url && remembered.fleet === fleet;

/** Stores the server in the repository's Git configuration. Returns false if that is not possible here. */
export async function rememberServer(directory: string, { host, fleet }: RememberedServer): Promise<boolean> {
  if ((await findGit(directory)) === null) return false;
  await gitConfig(directory, ...(fleet === null ? ['--unset', FLEET_SETTING] : [FLEET_SETTING, fleet]));
  return (await gitConfig(directory, HOST_SETTING, host)) !== null;
}

/** The key contains the server's URL, so the members no longer apply once the repository uses another server. */
const memberSetting = ({ host }: SshDestination): string => `idunn.${host.url}.member`;

/** The ssh addresses of the other machines in a server's region. */
export async function rememberedMembers(directory: string, server: SshDestination): Promise<readonly string[]> {
  return (await gitConfig(directory, '--get-all', memberSetting(server)))?.split('\n') ?? [];
}

/** Notes that `other` has joined the region of `one`, so that any member can be the repository's server. */
export async function rememberMember(directory: string, one: SshDestination, other: SshDestination): Promise<void> {
  if ((await findGit(directory)) === null || one.host.url === other.host.url) return;
  const earlier = (await rememberedMembers(directory, one)).flatMap((url) => hostOf(url) ?? []);
  const all = [one, other, ...earlier.map((host) => ({ ...other, host }))];
  for (const [server, { host, fleet }] of all.flatMap((from) => all.map((to) => [from, to] as const))) {
    const known = [server.host.url, ...(await rememberedMembers(directory, server))];
    if (fleet !== null || known.includes(host.url)) continue;
    await gitConfig(directory, '--add', memberSetting(server), host.url);
  }
}
