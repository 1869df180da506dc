import { realpath } from 'node:fs/promises';
import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { runProgram } from '@idunn/kernel/postgres';
import { installedServers } from '@idunn/system/installed-servers';
import type { Session } from '../server/session.ts';
import { type MysqlAddress, tlsModeOf } from './url.ts';

/** A product and its series, such as 10.11. */
export interface MysqlVersion {
  readonly product: 'MySQL' | 'MariaDB';
  readonly major: number;
  readonly minor: number;
}

export interface MysqlProgram extends MysqlVersion {
  readonly file: string;
}

/** The usual directories of MySQL's programs. A package's server is often outside a user's `PATH`. */
const USUAL_DIRECTORIES = ['/usr/bin', '/usr/sbin', '/usr/libexec', '/usr/local/bin', '/usr/local/mysql/bin'];
const NAMES = {
  MySQL: { server: 'mysqld', client: 'mysql' },
  MariaDB: { server: 'mariadbd', client: 'mariadb' },
} as const;
/**
 * The oldest supported versions. From these on, `RENAME TABLE` is atomic even in a crash, which a restore relies on.
 */
const OLDEST = { MySQL: { major: 8, minor: 0 }, MariaDB: { major: 10, minor: 6 } } as const;
/** Finds the product's version in a program's output. MariaDB's clients print a version of their own before it. */
const VERSION = /(\d+)\.(\d+)\.\d+(?:-\d+)?-MariaDB|^(?!.*MariaDB).*?\b(\d+)\.(\d+)\.\d+/;

const rank = ({ major, minor }: Pick<MysqlVersion, 'major' | 'minor'>): number => major * 1_000 + minor;
export const titleOf = ({ product, major, minor }: MysqlVersion): string => `${product} ${major}.${minor}`;

function parseVersion(text: string): MysqlVersion | null {
  const [match, maria, mariaMinor, major, minor] = VERSION.exec(text) ?? [];
  if (match === undefined) return null;
  return { product: maria ? 'MariaDB' : 'MySQL', major: Number(maria ?? major), minor: Number(mariaMinor ?? minor) };
}

export async function versionOf(session: Session): Promise<Outcome<MysqlVersion>> {
  const [row] = await session.query<{ version: string }>('SELECT VERSION() AS version');
  const version = parseVersion(row?.version ?? '');
  if (version !== null && rank(version) >= rank(OLDEST[version.product])) return ok(version);
  return refused(refusal('mysql-unfit', `The server has version ${row?.version}, which is too old.`));
}

/** The program of the server's product and series, or else the next newer one, or else the newest. */
export async function findMysqlProgram(
  role: 'server' | 'client',
  wanted: MysqlVersion,
  path: string | undefined,
): Promise<Outcome<MysqlProgram>> {
  const name = NAMES[wanted.product][role];
  const places = [...installedServers('mysql'), ...(path ?? '').split(':'), ...USUAL_DIRECTORIES];
  const links = places.flatMap((directory) => (directory && findProgram(name, directory)) || []);
  const otherSeries: MysqlProgram[] = [];
  for (const file of new Set(await Promise.all(links.map((link) => realpath(link))))) {
    const output = await runProgram(file, ['--no-defaults', '--version'], { deadlineMs: 30_000 }).catch(() => '');
    const version = parseVersion(output.replace(file, ''));
    if (version?.product !== wanted.product) continue;
    if (rank(version) === rank(wanted)) return ok({ ...version, file });
    otherSeries.push({ ...version, file });
  }

  otherSeries.sort((a, b) => rank(a) - rank(b));
  const nearest = otherSeries.find((program) => rank(program) > rank(wanted)) ?? otherSeries.at(-1);
  if (nearest !== undefined) return ok(nearest);

  const packageName = `${wanted.product.toLowerCase()}-${role === 'server' ? 'server' : 'client'}`;
  const remedy = `Install the package ${packageName}, or put the directory of ${name} on the daemon’s PATH.`;
  return refused(refusal('mysql-programs-missing', `This machine lacks ${name} of ${titleOf(wanted)}.`, { remedy }));
}

/** How a client program reaches a server. The password is in its environment, and never in an argument. */
export function clientWords({ product }: MysqlVersion, address: MysqlAddress) {
  const { host, port, user, password, authority, socket } = address;
  const mode = tlsModeOf(address);
  // MariaDB's clients can demand TLS only by verifying the certificate.
  const verifyPrefix = mode.startsWith('VERIFY') ? '' : 'skip-';
  const mariadbTlsOptions = mode === 'DISABLED' ? ['--skip-ssl'] : ['--ssl', `--${verifyPrefix}ssl-verify-server-cert`];
  const argv = [
    '--no-defaults',
    ...(socket ? ['--protocol=socket', `--socket=${socket}`] : ['--protocol=tcp', `--host=${host}`, `--port=${port}`]),
    `--user=${user}`,
    ...(product === 'MariaDB' ? mariadbTlsOptions : [`--ssl-mode=${mode}`, '--get-server-public-key']),
    ...(authority && verifyPrefix === '' ? [`--ssl-ca=${authority}`] : []),
    '--default-character-set=utf8mb4',
  ];
  return { argv, variables: { MYSQL_PWD: password } };
}
