import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chownSync, existsSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '@idunn/router/testing';
import { inSession } from '../connection.ts';

const DEBIAN = '/usr/lib/postgresql';
/** Each has `VERSION/bin`. `installPostgres` in scripts/ fills the last two. */
const PLACES = [
  process.env['IDUNN_TEST_POSTGRES'] ?? DEBIAN,
  DEBIAN,
  '/var/cache/idunn-tests/postgres',
  join(import.meta.dirname, '../../../../../node_modules/.cache/postgres'),
];
/** The servers refuse to run as root. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : null;

function programsOf(version?: number): string | undefined {
  const debian = existsSync(DEBIAN) ? readdirSync(DEBIAN).map((name) => join(DEBIAN, name, 'bin')) : [];
  const candidates = version === undefined ? debian : PLACES.map((place) => join(place, `${version}/bin`));
  return candidates.find((bin) => existsSync(join(bin, 'initdb')));
}

/** The `skip` option of a test that needs this major version, or Debian's. */
export const noPostgres = (version?: number): string | false =>
  programsOf(version) === undefined && `PostgreSQL ${version ?? 'from Debian'} is not installed`;

export interface TestPostgres extends AsyncDisposable {
  /** Idunn's URL: a role with only CREATEROLE and CREATEDB, and its database `idunn`. */
  readonly url: string;
  /** For arranging and checking, never for the code under test. */
  readonly superuserUrl: string;
  readonly port: number;
  readonly bin: string;
  /** Holds the Unix socket and `data/`. */
  readonly directory: string;
  /** Stops the server as a crash would, runs `meanwhile`, and starts it again. */
  restart(meanwhile?: () => Promise<void>): Promise<void>;
  /** Stops the server and deletes its data. */
  stop(): Promise<void>;
}

export interface TestPostgresOptions {
  /** The major version. The default is Debian's. */
  readonly version?: number | undefined;
  readonly settings?: Readonly<Record<string, string>>;
  /** Files for the data directory, such as `server.key`. */
  readonly files?: Readonly<Record<string, string>>;
  /** A network namespace and its address, in place of loopback. That needs root. */
  readonly place?: { readonly namespace: string; readonly address: string };
}

/** Starts a new server on loopback. That takes a second or two, so the tests of a file should share one. */
export async function startPostgres({
  version,
  settings,
  files = {},
  place,
}: TestPostgresOptions = {}): Promise<TestPostgres> {
  const bin = programsOf(version);
  if (bin === undefined) throw new Error(String(noPostgres(version)));
  const directory = serverDirectory({ password: 'superuser-password' });
  const init = '-D data -U postgres -A scram-sha-256 --pwfile=password -E UTF8 --locale=C --no-sync'.split(' ');
  await promisify(execFile)(join(bin, 'initdb'), init, { ...USER, cwd: directory });
  writeFiles(join(directory, 'data'), files);
  if (place) appendFileSync(join(directory, 'data/pg_hba.conf'), 'host all all samenet scram-sha-256\n');
  const [host, port] = [place?.address ?? '127.0.0.1', await freePort()];
  const all = { port, listen_addresses: host, unix_socket_directories: directory, fsync: 'off', ...settings };
  const argv = [join(bin, 'postgres'), '-D', 'data', ...Object.entries(all).flatMap((pair) => ['-c', pair.join('=')])];
  const start = () => startServer(argv, directory, /ready to accept/, place?.namespace);
  let end = await start();
  const superuserUrl = `postgresql://postgres:superuser-password@${host}:${port}/postgres`;
  await inSession(superuserUrl, async (session) => {
    await session.query("CREATE ROLE idunn LOGIN CREATEROLE CREATEDB PASSWORD 'admin-password'");
    await session.query('CREATE DATABASE idunn OWNER idunn');
  });
  async function stop(): Promise<void> {
    await end();
    await rm(directory, { recursive: true, force: true });
  }
  async function restart(meanwhile?: () => Promise<void>): Promise<void> {
    await end();
    try {
      await meanwhile?.();
    } finally {
      end = await start();
    }
  }
  const url = `postgresql://idunn:admin-password@${host}:${port}/idunn`;
  return { url, superuserUrl, port, bin, directory, restart, stop, [Symbol.asyncDispose]: stop };
}

/** Makes a server's directory in /tmp, because the server's user may be unable to enter TMPDIR. */
export function serverDirectory(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync('/tmp/idunn-pg-');
  if (USER) chownSync(directory, USER.uid, USER.gid);
  writeFiles(directory, files);
  return directory;
}

function writeFiles(directory: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    if (USER) chownSync(join(directory, name), USER.uid, USER.gid);
  }
}

/** Waits until the server logs `ready`, and returns the function that ends it. It also ends with this process. */
export async function startServer(
  argv: readonly string[],
  cwd: string,
  ready: RegExp,
  namespace?: string,
): Promise<() => Promise<void>> {
  const enter = namespace === undefined ? [] : ['nsenter', `--net=${namespace}`, `-S${USER?.uid}`, `-G${USER?.gid}`];
  const [program = '', ...words] = [...enter, 'setpriv', '--pdeathsig', 'QUIT', ...argv];
  const child = spawn(program, words, {
    ...(namespace === undefined && USER),
    cwd,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const closed = once(child, 'close');
  let log = '';
  await new Promise<void>((resolve, reject) => {
    child.stderr.on('data', (chunk: Buffer) => {
      if (!ready.test(log)) log += chunk.toString();
      if (ready.test(log)) resolve();
    });
    closed.then(() => reject(new Error(`${argv[0]} has ended: ${log}`)), reject);
  });
  return async () => {
    child.kill('SIGQUIT');
    await closed;
  };
}
