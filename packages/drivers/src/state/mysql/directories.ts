import { delimiter } from 'node:path';
import { installedServers } from '../../system/installed-servers.ts';

/** Where packages put the programs of MySQL and MariaDB. A server is often outside a user's `PATH`. */
const USUAL = ['/usr/bin', '/usr/sbin', '/usr/libexec', '/usr/local/bin', '/usr/local/mysql/bin'];

/** The directories in which the programs are looked for, the preferred ones first. Each use asks again. */
export async function mysqlDirectories(path: string | undefined): Promise<readonly string[]> {
  return [...installedServers('mysql'), ...(path ?? '').split(delimiter).filter((one) => one !== ''), ...USUAL];
}
