import { basename, dirname } from 'node:path';
import { messageOf } from '@idunn/kernel';
import { isThere, openDatabase, pinDirectory } from '@idunn/kernel/state-files';

/** How long to wait for the app's lock on the database. This is short, because the wait blocks the daemon. */
const BUSY_MS = 200;
/** Tables that SQLite, Idunn or a framework's migrations fill in a database that nobody has used. */
const BOOKKEEPING = new RegExp(
  `^(?:${[
    'sqlite_.*|idunn_lease|idunn_nonce',
    '(?:(?:schema|django|knex|_prisma|__drizzle|_sqlx)_)?migrations(?:_lock)?',
    'alembic_version|django_content_type|auth_permission|ar_internal_metadata',
    'SequelizeMeta|flyway_schema_history|goose_db_version',
  ].join('|')})$`,
);

/** Says what data a SQLite file in a state root has, or `null`. One that cannot be read may have some (I10). */
export function dataInSqlite(root: string, path: string): string | null {
  try {
    if (path.split('/').includes('..')) return 'lies outside the data directory';
    using directory = pinDirectory(root, dirname(path));
    const file = `${directory?.path}/${basename(path)}`;
    if (directory === null || !isThere(file)) return null;
    using database = openDatabase(file, BUSY_MS);
    const used = database
      .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0")
      .all()
      .map(({ name }) => String(name))
      .filter((name) => !BOOKKEEPING.test(name))
      .find((name) => database.prepare(`SELECT 1 FROM "${name.replaceAll('"', '""')}" LIMIT 1`).get() !== undefined);
    return used === undefined ? null : `has rows in its table ${used}`;
  } catch (error) {
    return `cannot be read now (${messageOf(error)})`;
  }
}
