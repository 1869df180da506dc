import { resolve } from 'node:path';
import { answered, declined } from '@idunn/client';
import { newMysqlAdmin, runAsMysqlRoot } from '@idunn/install/mysql';
import type { Environment } from '../edge/environment.ts';

interface MysqlAdminOrder {
  readonly target: string;
  readonly secret: string;
  readonly stateId: string;
  readonly fleet: string;
  /** The service's machine, unless it is this one. */
  readonly elsewhere: string | null;
}

/** Creates Idunn's user on this machine's server, or with `sql` only writes the statements for that. */
export async function createMysqlAdmin(
  environment: Environment,
  { target, secret, elsewhere, ...order }: MysqlAdminOrder,
  { sql, port = 3_306, socket }: { readonly sql?: boolean; readonly port?: number; readonly socket?: string },
) {
  const { role, script, password, urlAt } = newMysqlAdmin(order);
  if (sql === true) return answered({ role, script, url: urlAt(port) });
  const printing = `idunn mysql setup ${target} --sql`;
  const hosted = `For a hosted server, give its URL to idunn secret set ${target} ${secret}.`;
  if (elsewhere !== null) {
    const line = `${printing} | ssh ${elsewhere} sudo mysql`;
    const remedy = `${hosted} Otherwise install the server there, and run here: ${line}`;
    return declined('mysql-not-set-up', `${target} runs on ${elsewhere}, and needs its server there.`, remedy);
  }
  const place = socket && resolve(environment.directory, socket);
  const { code, out, said } = await runAsMysqlRoot(environment, place, `${script}SELECT @@port;\n`);
  if (code === 0) return answered({ role, script, url: urlAt(Number(out)) });
  // Hide the password, because MariaDB's client repeats the statement that has failed.
  const because = (said.split('\n').at(-1) ?? '').replaceAll(password, '…');
  const remedy =
    'Install and start the server, as with sudo apt install mariadb-server. ' +
    `If its root has a password, run ${printing} | mysql -u root -p. ${hosted}`;
  return declined('mysql-not-set-up', `Idunn’s user was not created: ${because}`, remedy);
}
