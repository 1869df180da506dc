import { type DatabaseVerdict, verdictOn } from '../system/sqlite-verdict.ts';
import { openDatabase } from './no-follow.ts';
import { isEncrypted } from './sqlite-files.ts';

/** In a region, the WAL reader briefly locks a database that a migration has just created. */
const BUSY_MS = 10_000;

/**
 * Checks a database file that no process is writing. Backups, migrations and regions all use it. `isPlain` means that
 * Idunn keeps a table in the file, so random bytes are damage and not encryption.
 */
export function judgeDatabase(file: string, depth: 'full' | 'quick' = 'full', isPlain = false): DatabaseVerdict {
  if (!isPlain && isEncrypted({ name: file, isForeign: false }))
    return { kind: 'doubtful', because: 'it seems to be encrypted' };
  using database = openDatabase(file, BUSY_MS);
  return verdictOn(database, depth);
}
