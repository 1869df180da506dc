import { FINDINGS_LIMIT } from '@idunn/authority';
import { isBookkeeping, isPassingTable } from '@idunn/kernel/text';
import type { RowCounts } from '../copy/copy-orders.ts';

/** The longest finding that a record holds. */
const FINDING_CHARACTERS = 1_000;

/** Cuts a list to what a record holds. */
export function bounded(findings: readonly string[]): readonly string[] {
  const kept = findings.length > FINDINGS_LIMIT ? FINDINGS_LIMIT - 1 : FINDINGS_LIMIT;
  const rest = findings.length > kept ? [`and ${findings.length - kept} more`] : [];
  return [...findings.slice(0, kept).map((text) => text.slice(0, FINDING_CHARACTERS).toWellFormed()), ...rest];
}

/**
 * The lasting tables that a migration has emptied or dropped. That is often an accident, as when rebuilding a parent
 * table deletes its children. A dropped table counts only if no other was filled, because it may have been renamed.
 * The counts are by `STORE/TABLE`, or by the table alone.
 */
export function emptiedSince(before: RowCounts = {}, after?: RowCounts): readonly string[] {
  if (after === undefined) return [];
  const tableOf = (key: string): string => key.slice(key.indexOf('/') + 1);
  const tables = Object.keys(before).map(tableOf);
  const isLasting = (key: string): boolean => !isBookkeeping(tableOf(key)) && !isPassingTable(tableOf(key), tables);
  const filled = (counts: RowCounts): string[] => Object.keys(counts).filter((key) => counts[key] && isLasting(key));
  const mayHaveMoved = filled(after).some((key) => !before[key]);
  return filled(before)
    .filter((key) => (key in after ? after[key] === 0 : !mayHaveMoved))
    .map(tableOf);
}
