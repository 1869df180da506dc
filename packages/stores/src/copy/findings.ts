import { FINDINGS_LIMIT } from '@idunn/authority';
import type { RowCounts } from '../copy/copy-orders.ts';

/** The longest finding that a record holds. */
const FINDING_CHARACTERS = 1_000;

/** Cuts a list to what a record holds. */
export function bounded(findings: readonly string[]): readonly string[] {
  const kept = findings.length > FINDINGS_LIMIT ? FINDINGS_LIMIT - 1 : FINDINGS_LIMIT;
  const rest = findings.length > kept ? [`and ${findings.length - kept} more`] : [];
  return [...findings.slice(0, kept).map((text) => text.slice(0, FINDING_CHARACTERS).toWellFormed()), ...rest];
}

export const emptiedSince = (before: RowCounts = {}, after: RowCounts = {}): readonly string[] =>
  Object.entries(before).flatMap(([table, rows]) => (rows > 0 && after[table] === 0 ? [table] : []));

/**
 * Warns of the tables that a migration has emptied. That is often an accident, as when rebuilding a parent table
 * deletes its children.
 */
export function warnOfEmptied(tables: readonly string[]): readonly string[] {
  const text =
    `The migration deletes every row of ${bounded(tables).join(', ')}. ` +
    'If that is a mistake, the backup of this deployment has the rows.';
  return tables.length === 0 ? [] : [text];
}
