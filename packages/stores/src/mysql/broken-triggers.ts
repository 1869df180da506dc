// MySQL lets a migration take away a column that a trigger names, but refuses to create such a trigger. So its table
// gets that column for a moment. The trigger comes back as it was, and a later migration can mend it.

import { messageOf } from '@idunn/kernel';
import type { Session } from '../server/session.ts';
import { hasErrno, quote } from './connection.ts';
import { triggerTableOf } from './script.ts';
import { toBytes } from './text.ts';

const UNKNOWN_COLUMN = 1054;
const MARK = 'idunn$missing';

/** Runs a statement that makes a view or a stored program. The session sends bytes. */
export async function createProgram(session: Session, text: string): Promise<void> {
  try {
    await session.query(text);
  } catch (error) {
    const table = triggerTableOf(text);
    const [, name] = /'(.+)'[^']+'(?:NEW|OLD)'/.exec(messageOf(error)) ?? [];
    if (!hasErrno(error, UNKNOWN_COLUMN) || table === undefined || name === undefined) throw error;
    const column = toBytes(quote(name));
    await session.query(`ALTER TABLE ${table} ADD ${column} int COMMENT '${MARK}'`);
    try {
      await createProgram(session, text);
    } finally {
      await session.query(`ALTER TABLE ${table} DROP ${column}`);
    }
  }
}

/** Drops the columns that a crash in `createProgram` has left. */
export async function dropLentColumns(session: Session, database: string): Promise<void> {
  const query = `SELECT TABLE_NAME AS owner, COLUMN_NAME AS name FROM information_schema.COLUMNS
    WHERE TABLE_SCHEMA = ? AND COLUMN_COMMENT = ?`;
  for (const { owner, name } of await session.query<Record<'owner' | 'name', string>>(query, [database, MARK]))
    await session.query(`ALTER TABLE ${quote(database)}.${quote(owner)} DROP ${quote(name)}`);
}
