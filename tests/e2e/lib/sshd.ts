import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { IDUNN, type Ran, type Scope } from './fleet.ts';

const SSHD = '/usr/sbin/sshd';
const NODE = realpathSync(process.execPath);

/** Why there can be no server; `false` when there can. */
export const NO_SSHD: string | false = !existsSync(SSHD) && 'this machine has no openssh-server';

export type Variables = Readonly<Record<string, string>>;

export interface Running {
  readonly child: ChildProcess;
  /** Both streams so far. */
  said(): string;
  readonly ended: Promise<Ran>;
}

/** OpenSSH's server on loopback, with its own host key, authorized_keys file and home; and a laptop that knows it. */
export interface Sshd {
  readonly url: string;
  readonly destination: readonly string[];
  /** The laptop's home and working directory. */
  readonly laptop: string;
  /** The home of whoever logs in. `idunn` is in its `.local/bin`. */
  readonly home: string;
  readonly authorizedKeys: string;
  readonly knownHosts: string;
  readonly connections: () => number;
  /** Breaks every connection. */
  cut(): void;
  /** Makes the key `laptop/NAME`, and answers the variables of a laptop that has only this key. */
  identity(name: string): Variables;
  /** A program on the laptop, with no terminal and none of this process's variables. */
  start(variables: Variables, argv: readonly string[], input?: string | Uint8Array | null): Running;
}

/** `enter` is a command that starts each sshd elsewhere. Logins get the `variables`, written as `NAME=VALUE`. */
export async function startSshd(
  t: Scope,
  place: Partial<Record<'enter' | 'variables', readonly string[]>> = {},
): Promise<Sshd> {
  const work = mkdtempSync('/tmp/issh-');
  const [home, laptop, authorizedKeys] = [join(work, 'home'), join(work, 'my laptop'), join(work, 'authorized_keys')];
  const [ownBin, serverBin] = [join(work, 'bin'), join(home, '.local/bin')];
  for (const directory of [laptop, ownBin, serverBin]) mkdirSync(directory, { recursive: true });
  for (const bin of [ownBin, serverBin]) {
    writeFileSync(join(bin, 'idunn'), `#!/bin/sh\nexec '${NODE}' '${IDUNN}' "$@"\n`, { mode: 0o755 });
  }
  // Where sshd confines the part of itself that reads the network; its service makes it at every start.
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  const newKey = (file: string): void => void execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file]);
  newKey(join(work, 'host'));
  const settings = [
    `HostKey ${work}/host`,
    `AuthorizedKeysFile ${authorizedKeys}`,
    `SetEnv HOME=${home} PATH=/usr/bin:/bin ${place.variables?.join(' ') ?? ''}`,
    'StrictModes no',
    'UsePAM no',
    'PermitUserRC no',
    'AuthenticationMethods publickey',
    'KexAlgorithms curve25519-sha256',
    'Subsystem sftp /usr/lib/openssh/sftp-server',
  ];
  writeFileSync(join(work, 'sshd_config'), `${settings.join('\n')}\n`);
  const sockets = new Set<Socket>();
  const children = new Set<ChildProcess>();
  let connections = 0;
  // As inetd starts it, so that the test holds each connection and can break it.
  const server = createServer({ noDelay: true }, (socket) => {
    connections += 1;
    const words = ['-i', '-f', join(work, 'sshd_config'), '-E', join(work, 'sshd.log')];
    const [first = SSHD, ...rest] = [...(place.enter ?? []), SSHD, ...words];
    const sshd = spawn(first, rest, { stdio: ['pipe', 'pipe', 'ignore'] });
    sockets.add(socket.on('error', () => undefined).on('close', () => sshd.stdin.end()));
    socket.pipe(sshd.stdin.on('error', () => undefined));
    sshd.stdout.pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const knownHosts = join(work, 'known_hosts');
  writeFileSync(knownHosts, `[127.0.0.1]:${port} ${readFileSync(join(work, 'host.pub'), 'utf8')}`);
  const login = `${userInfo().username}@127.0.0.1`;
  const url = `ssh://${login}:${port}`;
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
    sockets.clear();
  };
  t.after(async () => {
    for (const child of children) child.kill('SIGKILL');
    cut();
    await new Promise((resolve) => server.close(resolve));
    rmSync(work, { recursive: true, force: true });
  });
  return {
    url,
    destination: ['-p', String(port), login],
    laptop,
    home,
    authorizedKeys,
    knownHosts,
    connections: () => connections,
    cut,
    identity(name) {
      const key = join(laptop, name);
      newKey(key);
      writeFileSync(`${key}.config`, `IdentitiesOnly yes\nIdentityFile "${key}"\nUserKnownHostsFile ${knownHosts}\n`);
      return { IDUNN_HOST: url, IDUNN_SSH_CONFIG: `${key}.config` };
    },
    start(variables, [program = '', ...words], input = '') {
      const env = { HOME: laptop, PATH: `${ownBin}:/usr/bin:/bin`, ...variables };
      // In a session of its own, ssh finds no terminal to ask on.
      const child = spawn(program === 'idunn' ? join(ownBin, program) : program, words, {
        env,
        cwd: laptop,
        detached: true,
      });
      children.add(child);
      child.stdin.on('error', () => undefined);
      if (input !== null) child.stdin.end(input);
      const [out, err]: [Buffer[], Buffer[]] = [[], []];
      child.stdout.on('data', (bytes: Buffer) => out.push(bytes));
      child.stderr.on('data', (bytes: Buffer) => err.push(bytes));
      const text = (...parts: Buffer[]): string => Buffer.concat(parts).toString();
      const ended = once(child, 'close').then(([code]: (number | null)[]) => {
        children.delete(child);
        return { code: code ?? 255, out: text(...out), err: text(...err) };
      });
      return { child, said: () => text(...out, ...err), ended };
    },
  };
}

/** The lines of the two jobs in docs/guides/remote.md. */
export function documentedJobs(): { readonly github: string; readonly generic: string } {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/guides/remote.md'), 'utf8');
  const github = /run: \|\n([^`]+)```/.exec(page)?.[1]?.replaceAll(/^ {10}/gm, '');
  const generic = /```sh\n(set -eu[^`]+)```/.exec(page)?.[1];
  if (github === undefined || generic === undefined) throw new Error('docs/guides/remote.md has lost a job');
  return { github, generic };
}
