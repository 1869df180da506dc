import type { TrialCopy, TrialDatabase } from '@idunn/stores';

const NAMED_TABLES = 5;

/** Says which data a copy lacks, so that nobody blames the new version for its absence. */
export function gapsOf(
  { warnings }: Pick<TrialCopy, 'warnings'>,
  database: Pick<TrialDatabase, 'leftOut'> | null,
): string[] {
  const tables = database?.leftOut ?? [];
  if (tables.length === 0) return [...warnings];
  const listed = `${tables.slice(0, NAMED_TABLES).join(', ')}${tables.length > NAMED_TABLES ? ' and others' : ''}`;
  const remedy =
    'For all rows, raise copy_limit_bytes under [rehearsal] in the binding, and check the free disk space.';
  return [...warnings, `The database is too large to copy, so the copy has no rows of ${listed}. ${remedy}`];
}
