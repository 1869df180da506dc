// Starts an empty Redis for a rehearsal, because many apps do not start without one. With the real Redis, a rehearsal
// would take the live app's jobs from its queues.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { createInterface } from 'node:readline';
import type { NamedServer } from '@idunn/kernel';
import { installedServers } from '@idunn/system/installed-servers';
import { killServer, serverSandbox } from '@idunn/system/sandbox/server';
import { type RunsAs, userWords } from '@idunn/system/user/setpriv';

type Variables = Readonly<Record<string, string>>;

export const HOSTED_REDIS = { host: '127.0.0.1', port: 6_379 } as const;
/** A loopback address on which the empty Redis does not listen. */
export const NO_REDIS = '127.0.0.63';

const START_MS = 20_000;
const disableCommands = (...commands: readonly string[]): string[] =>
  commands.map((command) => `rename-command ${command} ""`);
/**
 * The empty Redis may run without a sandbox. So it has no port, and no command that calls a server, loads code or names
 * a file.
 */
const SETTINGS = ['port 0', 'save ""', 'maxmemory 256mb', 'unixsocketperm 666'].concat(
  disableCommands('MIGRATE', 'REPLICAOF', 'SLAVEOF', 'MODULE', 'DEBUG'),
);
/**
 * Further settings, tried in order until Redis starts. Before version 7, `CONFIG SET dir` cannot be forbidden alone.
 */
const BY_VERSION = [['enable-protected-configs no', 'set-proc-title no'], disableCommands('CONFIG')];

/** Finds the executable of a linked server. If that is not installed yet, any Redis or Valkey will do. */
export function redisProgram(server?: NamedServer | null): string | undefined {
  const sameKind = server ? installedServers(server.kind) : [];
  const sameVersion = sameKind.filter((bin) => basename(dirname(bin)).startsWith(`${server?.kind}-${server?.version}`));
  const directories = [
    ...sameVersion,
    ...sameKind,
    '/usr/bin',
    '/usr/local/bin',
    ...installedServers('redis', 'valkey'),
  ];
  const names = [server?.kind ?? [], 'redis', 'valkey'].flat();
  return directories.flatMap((bin) => names.map((name) => `${bin}/${name}-server`)).find((path) => existsSync(path));
}

/** The variables that lead an app from a hosted Redis to the empty one. `null` if no variable names a Redis. */
export function toEmptyRedis(environment: Variables, host: string = HOSTED_REDIS.host): Variables | null {
  const { port } = HOSTED_REDIS;
  const parts: Variables = { URL: `redis://${host}:${port}`, HOST: host, PORT: `${port}`, PASSWORD: '' };
  const redirected = Object.entries(environment).flatMap(([name, value]) => {
    const url = /^rediss?:\/\/[^/]*(\/\d+)?/.exec(value);
    const part = url ? 'URL' : /(?:REDIS|VALKEY)_(URL|HOST|PORT|PASSWORD)$/.exec(name)?.[1];
    return part === undefined || value === '' ? [] : [[name, `${parts[part]}${url?.[1] ?? ''}`] as const];
  });
  return redirected.length === 0 ? null : { ...environment, ...Object.fromEntries(redirected) };
}

interface RedisOrder {
  /** The id of the rehearsal. */
  readonly id: string;
  readonly runs: RunsAs | null;
  /** Disposing of this stack ends the server. */
  readonly stack: AsyncDisposableStack;
  readonly isolated?: boolean;
}

/**
 * Starts an empty Redis as the app's user, on a Unix socket. Returns `null` once it is ready, or else its last line of
 * output.
 */
export async function startEmptyRedis(
  program: string,
  { path, password }: { readonly path: string; readonly password?: string | undefined },
  { id, runs, stack, isolated }: RedisOrder,
): Promise<string | null> {
  const sandbox = await serverSandbox(program, [dirname(path)], isolated === true);
  const [file, ...words] = [...sandbox, ...userWords(runs), program, '-'];
  const escapedPassword = Buffer.from(password ?? '')
    .toString('hex')
    .replaceAll(/../g, '\\x$&');

  let lastLine = 'it printed nothing';
  for (const versionSettings of BY_VERSION) {
    // After a crash, the clean-up finds the server by `IDUNN_ACTIVATION`. A process title would overwrite that
    // variable.
    const server = spawn(file, words, { cwd: dirname(path), env: { IDUNN_ACTIVATION: id }, detached: true });
    const ended = once(server, 'close').catch(() => {});
    stack.defer(async () => {
      killServer(server);
      await ended;
    });
    const settings = [
      ...SETTINGS,
      ...versionSettings,
      `unixsocket ${basename(path)}`,
      `requirepass "${escapedPassword}"`,
    ];
    server.stdin.on('error', () => {}).end(settings.join('\n'));
    const signal = AbortSignal.timeout(START_MS);
    for await (lastLine of createInterface({ input: server.stdout, signal })) {
      if (!/ready to accept/i.test(lastLine)) continue;
      server.stdout.on('data', () => {});
      return null;
    }
    if (signal.aborted) break;
  }
  return lastLine;
}
