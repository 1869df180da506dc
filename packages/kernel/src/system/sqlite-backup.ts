import { backup, type DatabaseSync } from 'node:sqlite';

/** Copy in one step, so that a busy writer cannot keep restarting the copy. */
const ALL_PAGES = 2_147_483_647;

/**
 * Copies a whole database in one read transaction. Node 26.15 retries a locked database for ever, and nothing can abort
 * that. So this takes the read lock first, which throws after the connection's timeout. The caller must make sure that
 * nobody has locked `to`.
 */
export async function backUpDatabase(source: DatabaseSync, to: string): Promise<void> {
  source.exec('BEGIN');
  try {
    source.exec('PRAGMA schema_version');
    await backup(source, to, { rate: ALL_PAGES });
  } finally {
    if (source.isTransaction) source.exec('ROLLBACK');
  }
}
