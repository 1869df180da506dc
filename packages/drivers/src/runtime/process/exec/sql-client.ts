import { chmod, lstat, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { type ServerKind, serverStoreOf } from '@idunn/config/traits';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { installedPrograms, libpqVariables, readRootCertificates } from '@idunn/stores';
import { mysqlClientOf } from '@idunn/stores/mysql/client';
import { findBubblewrap, NOBODY, ownFiles, pathOf, sandboxCommand, separated } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { LaunchWords } from '../../activations/launch-command.ts';
import type { ExecOrders } from '../../supervisor/executing.ts';
import type { ProcessDriverOptions } from '../options.ts';

/** What psql and a pager need beyond the system's programs. */
const SETTINGS = ['/etc/terminfo', '/etc/inputrc', '/etc/resolv.conf', '/etc/pki/ca-trust'];

export interface DatabaseClientStart {
  readonly words: LaunchWords;
  readonly sandbox: readonly string[];
  readonly runs: RunsAs | null;
}

/**
 * Prepares the start of a database client, such as psql. It uses the machine's client, because few images have one. A
 * client can run programs and read files, and the right to `exec` in a container must not give access to the machine.
 * So the client sees only the system's programs, and never runs as root.
 */
export async function prepareClient(
  { run, state, activation: { activation }, command, withLease, terminal }: ExecOrders,
  serviceRuns: RunsAs | null,
  { logins, bubblewrap: configured = findBubblewrap }: ProcessDriverOptions,
  undo: (() => unknown)[],
): Promise<Outcome<DatabaseClientStart>> {
  const server = serverStoreOf(state);
  if (!state || server === undefined || logins === undefined) throw new TypeError('a client needs a store in a server');
  const bubblewrap = pathOf(configured);
  if (bubblewrap === null) return lacking('bubblewrap');
  const url = await logins.urlOf(state, withLease ? { kind: 'holder', activation } : { kind: 'reader' });
  if (!url.ok) return url;
  // The URL may name any path, so the client gets only a socket and a copy of certificates.
  const shown = [...SETTINGS];
  async function copy(file: string): Promise<string> {
    const made = await copyCertificates(file, undo);
    shown.push(made);
    return made;
  }
  const client = await CLIENTS[server.kind](url.value, copy);
  if (!client.ok) return client;
  const { argv, variables, socket = '' } = client.value;
  shown.push(join(argv[0], '../../share'), socket);
  const runs = process.getuid?.() === 0 && !serviceRuns?.uid ? NOBODY : serviceRuns;
  const mounts = await ownFiles({ hidden: [], programs: [argv[0]], read: shown.filter(isAbsolute), write: {} });
  const sandbox = sandboxCommand(bubblewrap, { ...separated({ hasNetwork: true }), mounts, cwd: '/tmp' });
  const environment = {
    ...variables,
    ...(terminal && { TERM: terminal.type }),
    PATH: '/usr/bin:/bin',
    HOME: '/tmp',
    LANG: 'C.UTF-8',
    IDUNN_ACTIVATION: run,
  };
  return ok({ words: { argv: [...argv, ...command], environment, entry: null, cwd: '/' }, sandbox, runs });
}

interface Client {
  readonly argv: readonly [string, ...string[]];
  readonly variables: Readonly<Record<string, string>>;
  readonly socket?: string;
}

type ClientOf = (url: string, copy: (file: string) => Promise<string>) => Promise<Outcome<Client>>;

const CLIENTS: Readonly<Record<ServerKind, ClientOf>> = { postgres: psqlOf, mysql: mysqlClientOf };

function lacking(missing: string): Outcome<never> {
  const remedy = `Run sudo apt install ${missing} there.`;
  return refused(refusal('exec-not-started', `The service’s machine lacks ${missing}.`, { remedy }));
}

async function psqlOf(url: string, copy: (file: string) => Promise<string>): Promise<Outcome<Client>> {
  const programs = (await installedPrograms('client')).at(-1);
  if (programs === undefined) return lacking('postgresql-client');
  const login = libpqVariables(url);
  const { PGHOST: host, PGPORT: port, PGSSLROOTCERT: authority = '' } = login;
  const socket = `${host}/.s.PGSQL.${port}`;
  return ok({
    // By default, psql goes on after an error in a script, and then exits with 0.
    argv: [join(programs.directory, 'psql'), '--no-password', '--set=ON_ERROR_STOP=1'],
    variables: { ...login, ...(isAbsolute(authority) && { PGSSLROOTCERT: await copy(authority) }) },
    ...((await lstat(socket).catch(() => null))?.isSocket() && { socket }),
  });
}

async function copyCertificates(file: string, undo: (() => unknown)[]): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-psql-'));
  undo.push(() => rm(directory, { recursive: true, force: true }));
  const copy = join(directory, 'root.crt');
  await writeFile(copy, await readRootCertificates(file));
  await Promise.all([chmod(copy, 0o644), chmod(directory, 0o711)]);
  return copy;
}
