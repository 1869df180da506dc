import type { TransactionView } from '@idunn/authority';
import { type BackupFile, hasSoundDatabases } from '@idunn/stores';

/**
 * The files among `all`, newest first, that exceed the number to keep. `newest` and `kept` stay. So does the last
 * backup without a database warning, because a corrupt database can look like an encrypted one.
 */
export function outdatedBackups(
  all: readonly BackupFile[],
  keep: number,
  newest: string,
  kept: readonly string[],
): readonly string[] {
  const sound = all.filter(({ manifest }) => hasSoundDatabases(manifest)).map(({ file }) => file);
  const lastSound = sound.includes(newest) ? newest : sound[0];
  const older = all.map(({ file }) => file).filter((file) => file !== newest && !kept.includes(file));
  return older.slice(keep - 1).filter((file) => file !== lastSound);
}

export type EndedTransaction = Pick<TransactionView, 'phases' | 'migration'>;

/** When a transaction's build was sealed, if it ended before that build could reach the data. Otherwise `null`. */
export function harmlessSince({ phases, migration }: EndedTransaction): string | null {
  const hasGoneOn = phases.some(({ phase }) => phase === 'expected-published');
  return hasGoneOn || migration ? null : (phases.find(({ phase }) => phase === 'sealed')?.at ?? null);
}
