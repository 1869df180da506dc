import { type DatabaseVerdict, verdictOn } from '@idunn/kernel';
import { openDatabase } from '../../system/no-follow.ts';
import { isEncrypted } from './sqlite-files.ts';

/**
 * The one judge of a program's database file, which nobody writes. Backups, migrations and a region all ask it.
 * `isPlain`: Idunn keeps a table of its own in it, so random bytes are damage and no encryption.
 */
export function judgeDatabase(file: string, depth: 'full' | 'quick' = 'full', isPlain = false): DatabaseVerdict {
  if (!isPlain && isEncrypted({ name: file, isForeign: false }))
    return { kind: 'doubtful', because: 'it seems to be encrypted' };
  using database = openDatabase(file, 0);
  return verdictOn(database, depth);
}
