import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { findProgram } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import type { InstallEnvironment } from '../system/context.ts';
import { type Ran, runSystemProgram, SYSTEM_PATH } from '../system/system-program.ts';

/** Where the distributions' servers have their sockets. /tmp is not searched, since any user can listen there. */
const SOCKETS = '/run/postgresql';
/** Servers are found by their lock files, because a connection pooler has a socket there too, but no lock file. */
const LOCK_FILE = /^\.s\.PGSQL\.(\d+)\.lock$/;

/** A running PostgreSQL server on this machine. */
export interface LocalServer {
  readonly socketDirectory: string;
  readonly port: number;
  /** The user that it runs as, who is its superuser. */
  readonly owner: { readonly uid: number; readonly gid: number };
}

export async function findServer(
  {
    socketDirectory = SOCKETS,
    port: wanted,
  }: { readonly socketDirectory: string | undefined; readonly port: number | undefined },
  otherwise: string,
): Promise<Answer<LocalServer>> {
  const names = await readdir(socketDirectory).catch(() => []);
  const ports = names.flatMap((name) => LOCK_FILE.exec(name)?.[1] ?? []).map(Number);
  if (ports.length === 0) {
    const reason = `No PostgreSQL server runs on this machine: ${socketDirectory} has no socket.`;
    return declined(
      'postgres-not-set-up',
      reason,
      `${howToStart()}, and then this command again. Or let Idunn run one: idunn add postgres. ${otherwise}`,
    );
  }
  const [port, second] = ports.filter((one) => one === (wanted ?? one));
  if (port === undefined || second !== undefined) {
    const reason = `This machine has PostgreSQL on port ${ports.join(' and on port ')}.`;
    return declined(
      'postgres-not-set-up',
      reason,
      `Name the server to use, such as --port ${ports[0]}.`,
      subcode('needs-setup-option'),
    );
  }
  const { uid, gid } = await stat(join(socketDirectory, `.s.PGSQL.${port}.lock`));
  return answered({ socketDirectory, port, owner: { uid, gid } });
}

const has = (program: string): boolean => findProgram(program, SYSTEM_PATH) !== null;

/** Whether this machine has a server of its own, running or not. */
export const hasLocalServer = (): boolean => has('pg_ctlcluster') || has('postgres') || existsSync(SOCKETS);

function howToStart(): string {
  const start = 'sudo systemctl enable --now postgresql';
  if (has('pg_ctlcluster')) return 'Run sudo service postgresql start';
  if (has('postgres')) return `Run ${start} (the first time, after sudo postgresql-setup --initdb)`;
  if (has('apt-get')) return 'Run sudo apt install postgresql on the server';
  if (!has('dnf')) return 'Install and start PostgreSQL 14 or newer';
  return `Run sudo dnf install postgresql-server postgresql-contrib && sudo postgresql-setup --initdb && ${start}`;
}

/** Runs a psql script as the server's user. sudo asks for a password on the terminal, if it needs one. */
export function runAsOwner(
  environment: InstallEnvironment,
  { socketDirectory, port, owner: { uid, gid } }: LocalServer,
  script: string,
): Promise<Ran> {
  const program = findProgram('psql', SYSTEM_PATH) ?? findProgram('psql', environment.variable('PATH') ?? '') ?? 'psql';
  const address = [`--host=${socketDirectory}`, `--port=${port}`, '--dbname=postgres'];
  const psql = [program, '--no-psqlrc', '--no-password', '--quiet', ...address] as const;
  if (environment.user.uid === uid) return runSystemProgram(psql, script);
  return environment.root
    ? runSystemProgram(['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', ...psql], script)
    : runSystemProgram(['sudo', `--user=#${uid}`, ...psql], script);
}
