// How many rows the statements of a scrub have changed. A statement that matches no row succeeds, and may leave real
// data in the copy, so every path reports the counts.
import type { DatabaseSync } from 'node:sqlite';
import { consentTo, unanswered } from './consent.ts';
import { asking, type Refusal } from './refusal.ts';

export interface ChangedRows {
  /** The operator's description of the statement. */
  readonly what: string;
  /** `null` if the database gives no count, as for `TRUNCATE` or `DROP TABLE`. */
  readonly rows: number | null;
}

/** A PostgreSQL command tag with a count of changed rows. */
const COUNTED_TAG = /^(?:DELETE|UPDATE|MERGE|INSERT 0) (\d+)$/;
const COUNTED_STATEMENT = /^(?:\s|\/\*.*?\*\/|(?:--|#)[^\n]*\n)*(?:DELETE|UPDATE|INSERT|REPLACE|WITH)\b/is;

/** Adds up the counts of a text's statements. */
export const totalRows = (counts: readonly number[]): number | null =>
  counts.length === 0 ? null : counts.reduce((sum, count) => sum + count, 0);

/** The changed rows, from the lines that `psql` prints. */
export const rowsOfTags = (lines: readonly string[]): number | null =>
  totalRows(lines.flatMap((line) => COUNTED_TAG.exec(line)?.[1] ?? []).map(Number));

/** Whether MySQL's count for a statement means anything. It also reports 0 rows for `TRUNCATE`. */
export const hasRowCount = (statement: string): boolean => COUNTED_STATEMENT.test(statement);

/**
 * Runs statements, and returns the rows that they and their triggers have changed. SQLite does not count the rows of a
 * table or column that is dropped.
 */
export function changeSqliteRows(database: DatabaseSync, statement: string): number | null {
  const numberOf = (query: string): number => Number(database.prepare(query).get()?.['n']);
  const changes = (): number => numberOf('SELECT total_changes() AS n');
  const columns = (): number => numberOf("SELECT total(ncol) AS n FROM pragma_table_list WHERE schema <> 'temp'");
  const [changesBefore, columnsBefore] = [changes(), columns()];
  database.exec(statement);
  const rows = changes() - changesBefore;
  return rows === 0 && columns() !== columnsBefore ? null : rows;
}

/**
 * Asks before a copy is used that one of the statements has left as it was. The binding of `owner.target` keeps the
 * consents. Without one, the command itself carries them.
 */
export function whyUnscrubbed(
  statements: readonly ChangedRows[],
  owner: { readonly target?: string; readonly accept?: readonly string[] | undefined },
): Refusal | null {
  const questions = statements
    .filter(({ rows }) => rows === 0)
    .map(({ what }) => ({
      consent: consentTo('unscrubbed', what),
      danger: `The statement "${what}" changed no row. If the data has such rows, the copy would still have them.`,
    }));
  const open = unanswered(questions, owner.accept);
  const otherwise = 'The copy was not used. Check the statement.';
  return open.length === 0
    ? null
    : asking('scrub-failed', open, { otherwise, ...(owner.target && { through: owner.target }) });
}

export const noRowWarning = (what: string): string =>
  `warning: the statement "${what}" changed no row. If the data has such rows, the copy still has them.`;

/** One line for each statement. */
export const changedRowsLines = (statements: readonly ChangedRows[]): readonly string[] =>
  statements.map(({ what, rows }) => {
    if (rows === 0) return noRowWarning(what);
    if (rows === null) return `The statement "${what}" ran. The database gives no count of its rows.`;
    return `The statement "${what}" changed ${rows.toLocaleString('en-US')} ${rows === 1 ? 'row' : 'rows'}.`;
  });
