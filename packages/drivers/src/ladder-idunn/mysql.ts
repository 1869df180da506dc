import { readFile } from 'node:fs/promises';
import type { MysqlPlace, ServerDatabase } from '@idunn/ladder';

/** The stores' MySQL driver, for a database of a places file. Throws if the password's file cannot be read. */
export async function mysqlDatabaseAt(place: MysqlPlace): Promise<ServerDatabase> {
  const { host, port, user, database, password_file: file } = place;
  const { NamedMysqlDatabase } = await import('@idunn/stores/mysql/named-database');
  // An editor may add a byte order mark and a line break.
  const password = file === undefined ? '' : (await readFile(file, 'utf8')).replace(/^\uFEFF|\r?\n$/g, '');
  const server = host.startsWith('/') ? { host: '127.0.0.1', socket: host } : { host };
  return new NamedMysqlDatabase({ ...server, port, user, password }, database);
}
