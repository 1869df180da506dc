import { createHash, randomBytes } from 'node:crypto';
import { findProgram } from '@idunn/kernel';
import type { InstallEnvironment } from '../system/context.ts';
import { type Ran, runSystemProgram, SYSTEM_PATH } from '../system/system-program.ts';

/** What a hosted server gives its administrator: nothing that reads the machine's files or stops the server. */
const PRIVILEGES = `SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES,
  LOCK TABLES, EXECUTE, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, EVENT, TRIGGER, CREATE USER, PROCESS`;

/** Creates Idunn's login for one service of one fleet. Each has its own, so a new password locks out no other. */
export function newMysqlAdmin({ stateId, fleet }: { readonly stateId: string; readonly fleet: string }) {
  const role = `idunn_${createHash('sha256').update(`${fleet} ${stateId}`).digest('hex').slice(0, 16)}`;
  // The suffix satisfies the server's `validate_password`.
  const [account, password] = [`'${role}'@'127.0.0.1'`, `${randomBytes(20).toString('hex')}-Aa1`];
  const script = `CREATE USER IF NOT EXISTS ${account} IDENTIFIED BY '${password}';
ALTER USER ${account} IDENTIFIED BY '${password}';
GRANT ${PRIVILEGES} ON *.* TO ${account} WITH GRANT OPTION;
`;
  return { role, script, password, urlAt: (port: number) => `mysql://${role}:${password}@127.0.0.1:${port}` };
}

/**
 * Runs a script over the server's socket. The distributions let the machine's root in there without a password.
 * sudo asks for a password on the terminal, if it needs one.
 */
export function runAsMysqlRoot(
  environment: InstallEnvironment,
  socket: string | undefined,
  script: string,
): Promise<Ran> {
  const paths = [SYSTEM_PATH, environment.variable('PATH') ?? ''];
  const [program = 'mysql'] = paths.flatMap((path) =>
    ['mariadb', 'mysql'].flatMap((name) => findProgram(name, path) ?? []),
  );
  const place = socket === undefined ? [] : [`--socket=${socket}`];
  const client = [program, '--batch', '--skip-column-names', '--protocol=socket', '--user=root', ...place] as const;
  return runSystemProgram(environment.root ? client : ['sudo', ...client], script);
}
