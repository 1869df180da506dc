import measure from 'fast-string-truncated-width';

/** Matches text whose characters are all one column wide. This fast path covers most of a large fleet's status. */
const NARROW = /^[ -~✔✖○◔→…]*$/;

/** The columns that a text takes in a terminal: none for a colour or an accent, two for an ideograph or an emoji. */
export const widthOf = (text: string): number => (NARROW.test(text) ? text.length : measure(text).width);

export const pad = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - widthOf(text)));

/** Rows as aligned columns, two spaces apart; the last column is not padded. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) widths[column] = Math.max(widths[column] ?? 0, widthOf(cell));
  }
  return rows.map((row) =>
    row.map((cell, column) => (column === row.length - 1 ? cell : pad(cell, widths[column] ?? 0))).join('  '),
  );
}

const ESCAPE = '\u001b';
const COLOURS = new RegExp(`${ESCAPE}\\[[\\d;]*m`, 'g');

/**
 * Truncates a line to the terminal's width. Keeps the colour codes of the removed part, so that every colour is closed.
 */
export function fit(line: string, columns: number): string {
  const { truncated, index } = measure(line, { limit: columns, ellipsisWidth: 1 });
  return truncated ? `${line.slice(0, index)}…${line.slice(index).match(COLOURS)?.join('') ?? ''}` : line;
}
