import { hash } from 'node:crypto';
import { chmod, mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { hostKeyOf, type SshOrigin } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import { unreachable } from './origin.ts';
import { type PrivateKey, readPrivateKey } from './private-key.ts';
import { complaintOf, type Visit } from './remote.ts';

export interface SshOptions {
  /** The OpenSSH client and its `ssh-keyscan`, absolute; `null` for one that is not installed. */
  readonly find: (program: 'ssh' | 'ssh-keyscan') => string | null;
  /** A directory private to the daemon, preferably on a tmpfs, that holds a key while it is in use. */
  readonly keys: string;
}

/** No configuration, agent, prompt or forwarding; one key, and only the pinned host keys. */
const OPTIONS = [
  'BatchMode=yes',
  'PreferredAuthentications=publickey',
  'IdentitiesOnly=yes',
  'IdentityAgent=none',
  'IdentityFile=key',
  'StrictHostKeyChecking=yes',
  'UserKnownHostsFile=known_hosts',
  'GlobalKnownHostsFile=/dev/null',
  'HostKeyAlias=origin',
  'CheckHostIP=no',
  'UpdateHostKeys=no',
  'ConnectTimeout=30',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
  'LogLevel=ERROR',
] as const;
/** In order of preference. */
const KEY_TYPES = ['ssh-ed25519', 'ecdsa-sha2', 'ssh-rsa'] as const;
const DENIED = /Permission denied \(|Repository not found|could not be found or you don't have permission/i;

/** Fetches over ssh, with the binding's deploy key, from a server that shows one of the binding's host keys. */
export async function overSsh(visit: Visit, at: SshOrigin, options: SshOptions): Promise<Outcome<'fetched'>> {
  const { git, target, origin, access } = visit;
  const [ssh, keyscan] = [options.find('ssh'), options.find('ssh-keyscan')];
  if (ssh === null || keyscan === null) {
    const remedy = 'Install the OpenSSH client, for example with apt-get install openssh-client.';
    return refused(refusal('program-missing', `${origin} needs the programs ssh and ssh-keyscan.`, { remedy }));
  }
  if (access === null || access.credential === null) {
    return refused(refusal('source-access-denied', `The binding of ${target} names no deploy key for ${origin}.`));
  }
  const { name } = access.credential;
  const keygen = `idunn secret keygen ${target} ${name}`;
  const read = await visit.readSecret(access.credential);
  if (!read.ok && read.refusal.code === 'secret-not-set') {
    return refused({ ...read.refusal, remedy: `Make a deploy key with ${keygen}, or store yours with secret set.` });
  }
  if (!read.ok) return read;
  const unusable = (fault: string): Outcome<never> =>
    refused(
      refusal('source-credential-invalid', `The secret ${name} is no deploy key that Idunn can use: ${fault}.`, {
        remedy: `Store a private key of OpenSSH without a passphrase, or make a new one: ${keygen} --replace`,
      }),
    );
  const key = readPrivateKey(read.value);
  if ('fault' in key) return unusable(key.fault);
  if (access.hostKeys.length === 0) return notPinned(visit, at, keyscan);

  await makeDirectory(options.keys);
  const directory = await mkdtemp(join(options.keys, 'fetch-'));
  let fetched: Outcome<'fetched'>;
  try {
    // Only the daemon can enter the parent, so only a program started in this directory can reach the key.
    await chmod(directory, 0o711);
    const owner = git.reader.account ?? undefined;
    await placePrivate(join(directory, 'key'), key.text, owner);
    await placePrivate(join(directory, 'known_hosts'), access.hostKeys.map((one) => `origin ${one}\n`).join(''), owner);
    fetched = await visit.fetch(git.connected({ directory }), urlOf(ssh, at));
  } finally {
    await removeTree(directory);
  }
  const complaint = complaintOf(fetched);
  if (complaint.includes('Host key verification failed')) return notPinned(visit, at, keyscan);
  if (complaint.includes('Load key "key"')) return unusable('ssh cannot load it');
  return DENIED.test(complaint) ? denied(visit, name, key, complaint) : fetched;
}

/** Git's own ssh transport takes options only through a shell; its `ext` transport starts a program by argv. */
function urlOf(ssh: string, { user, host, port, path }: SshOrigin): string {
  // The server's shell parses this command, as it does with Git's own ssh transport.
  const command = `git-upload-pack '${path.replaceAll(/['!]/g, "'\\$&'")}'`;
  const options = OPTIONS.flatMap((option) => ['-o', option]);
  const argv = [ssh, '-F', 'none', '-T', ...options, '-l', user, '-p', String(port), '--', host, command];
  return `ext::${argv.map((word) => word.replaceAll(/[% ]/g, '%$&')).join(' ')}`;
}

/** Fetches the server's host keys only to display them. The operator must judge whether they are authentic. */
async function notPinned(visit: Visit, { host, port }: SshOrigin, keyscan: string): Promise<Outcome<never>> {
  const { git, origin, access, signal } = visit;
  const words = ['-T', '10', '-t', 'ed25519,ecdsa,rsa', '-p', String(port), '--', host];
  const { stdout, stderr } = await git.run({ program: keyscan, directory: null, words, signal }, 65_536);
  const shown = stdout
    .toString()
    .split('\n')
    .flatMap((line) => hostKeyOf(line) ?? []);
  const [key] = KEY_TYPES.flatMap((type) => shown.filter((one) => one.startsWith(type)));
  if (key === undefined) return unreachable(origin, `${host} shows no host key on port ${port}\n${stderr}`, signal);
  const fingerprint = fingerprintOf(key);
  const pinned = access?.hostKeys.map(fingerprintOf) ?? [];
  const [code, reason] =
    pinned.length === 0
      ? (['source-host-key-unknown', `The binding pins no host key for ${origin}.`] as const)
      : (['source-host-key-changed', `${origin} has none of the pinned host keys (${pinned.join(', ')}).`] as const);
  const line = `host_keys = ["${key}"]`;
  return refused(
    refusal(code, `${reason} ${host} shows the ${key.split(' ')[0]} key ${fingerprint}.`, {
      remedy: `If the server’s owner publishes this fingerprint, write beside this origin in the binding: ${line}`,
      detail: { fingerprint, hostKey: key },
    }),
  );
}

/** In the format of `ssh-keygen -l`. */
const fingerprintOf = (key: string): string =>
  `SHA256:${hash('sha256', Buffer.from(key.split(' ')[1] ?? '', 'base64'), 'base64').replace(/=+$/, '')}`;

function denied({ origin }: Visit, name: string, { publicKey }: PrivateKey, stderr: string): Outcome<never> {
  const half = publicKey === null ? '.' : `: ${publicKey}`;
  const remedy = `Check the origin, and add the public half as a deploy key that may read it${half}`;
  const reason = `${origin} does not accept the deploy key ${name}.`;
  return refused(refusal('source-access-denied', reason, { remedy, detail: { stderr } }));
}
