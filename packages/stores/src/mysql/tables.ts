import type { TableSize } from '../server/selection.ts';
import type { MysqlDatabase } from './access.ts';

export interface MysqlTable extends TableSize {
  readonly engine: string | null;
  readonly type: 'BASE TABLE' | 'SYSTEM VERSIONED';
  readonly indexBytes: number;
}

export async function tablesOf(db: Pick<MysqlDatabase, 'session' | 'name'>): Promise<readonly MysqlTable[]> {
  const query = `SELECT TABLE_NAME AS name, ENGINE AS engine, TABLE_TYPE AS type, DATA_LENGTH AS bytes,
    INDEX_LENGTH AS indexBytes FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1`;
  return (await db.session.query<MysqlTable>(query, [db.name])).map((table) => ({ ...table, isReadable: true }));
}
