import { existsSync } from 'node:fs';
import { chmod, lstat, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readRootCertificates } from '../../../state/postgres/certificates.ts';
import { libpqVariables } from '../../../state/postgres/dump.ts';
import { installedPrograms } from '../../../state/postgres/programs.ts';
import { findBubblewrap, pathOf } from '../../../system/sandbox/find.ts';
import type { RunsAs } from '../../../system/user/setpriv.ts';
import type { LaunchWords } from '../../activations/launch-command.ts';
import type { ExecOrders } from '../../supervisor/executing.ts';
import type { ProcessDriverOptions } from '../options.ts';

/** What psql and a pager need of the machine. */
const SYSTEM = [
  ['/usr', '/bin', '/lib', '/lib64', '/etc/ld.so.cache', '/etc/alternatives', '/etc/terminfo', '/etc/inputrc'],
  ['/etc/passwd', '/etc/hosts', '/etc/resolv.conf', '/etc/nsswitch.conf', '/etc/ssl/certs', '/etc/pki/ca-trust'],
].flat();
const NOBODY: RunsAs = { uid: 65_534, gid: 65_534, stateGid: null };

export interface PsqlStart {
  readonly words: LaunchWords;
  readonly sandbox: readonly string[];
  readonly runs: RunsAs | null;
}

/**
 * The start of the machine's psql, since few images have one. It can run programs and read files, and whoever may
 * `exec` in a container must not get the machine by that. So it sees only the system's programs, and is never root.
 */
export async function preparePsql(
  { run, state, activation: { activation }, command, withLease, terminal }: ExecOrders,
  serviceRuns: RunsAs | null,
  { logins, bubblewrap: configured = findBubblewrap }: ProcessDriverOptions,
  undo: (() => unknown)[],
): Promise<Outcome<PsqlStart>> {
  if (state?.postgres === undefined || logins === undefined) throw new TypeError('psql needs a PostgreSQL store');
  const [bubblewrap, programs] = [pathOf(configured), (await installedPrograms('client')).at(-1)];
  if (bubblewrap === null || programs === undefined) {
    const missing = bubblewrap === null ? 'bubblewrap' : 'postgresql-client';
    const remedy = `Run sudo apt install ${missing} there.`;
    return refused(refusal('exec-not-started', `The service’s machine lacks ${missing}.`, { remedy }));
  }
  const url = await logins.urlOf(state, withLease ? { kind: 'holder', activation } : { kind: 'reader' });
  if (!url.ok) return url;
  const login = libpqVariables(url.value);
  const installation = ['bin', 'lib', 'share'].map((name) => join(programs.directory, '..', name));
  // The URL may name any path, so psql gets only a socket and a copy of certificates.
  const { PGHOST: host, PGPORT: port, PGSSLROOTCERT: authority = '' } = login;
  const socket = `${host}/.s.PGSQL.${port}`;
  const isSocket = (await lstat(socket).catch(() => null))?.isSocket();
  const certificates = isAbsolute(authority) ? await copyCertificates(authority, undo) : '';
  const shown = [...SYSTEM, ...installation, isSocket ? socket : '', certificates];
  const runs = process.getuid?.() === 0 && !serviceRuns?.uid ? NOBODY : serviceRuns;
  const sandbox = [
    [bubblewrap, '--unshare-pid', '--unshare-ipc', '--die-with-parent', '--proc', '/proc', '--dev', '/dev'],
    ['--tmpfs', '/tmp', '--chmod', '1777', '/tmp'],
    // Bubblewrap would create the parents of a mount so that only root can enter them.
    ...shown
      .filter((path) => isAbsolute(path) && existsSync(path))
      .map((path) => ['--dir', dirname(path), '--ro-bind', path, path]),
    ['--chdir', '/tmp', '--'],
  ].flat();
  const environment = {
    ...login,
    ...(certificates !== '' && { PGSSLROOTCERT: certificates }),
    ...(terminal && { TERM: terminal.type }),
    PATH: '/usr/bin:/bin',
    HOME: '/tmp',
    LANG: 'C.UTF-8',
    IDUNN_ACTIVATION: run,
  };
  // By default, psql goes on after an error in a script, and then exits with 0.
  const argv = [join(programs.directory, 'psql'), '--no-password', '--set=ON_ERROR_STOP=1', ...command] as const;
  return ok({ words: { argv, environment, entry: null, cwd: '/' }, sandbox, runs });
}

async function copyCertificates(file: string, undo: (() => unknown)[]): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-psql-'));
  undo.push(() => rm(directory, { recursive: true, force: true }));
  const copy = join(directory, 'root.crt');
  await writeFile(copy, await readRootCertificates(file));
  await Promise.all([chmod(copy, 0o644), chmod(directory, 0o711)]);
  return copy;
}
