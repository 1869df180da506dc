import { fromBytes, NAME, unquoted } from './text.ts';

/** What the loader does with a statement of a dump. */
export type LoadStep =
  | { readonly kind: 'skip' }
  /** What follows belongs to this database. `options` makes the new database like it. */
  | { readonly kind: 'database'; readonly name: string; readonly options?: string }
  | { readonly kind: 'run'; readonly text: string }
  /**
   * The statement makes a view or a stored program, which no rename can move. So `text` runs later in the live
   * database, and `trial` runs in the one that is being loaded.
   */
  | { readonly kind: 'program'; readonly text: string; readonly trial: string };

/** How much of a statement the loader examines. All that it changes lies before the statement's body. */
const HEAD_BYTES = 2_048;
/** Builds a pattern for the start of a statement, in which a space stands for any white space. */
const pattern = (source: string): RegExp =>
  new RegExp(String.raw`^\s*${source.replaceAll(' ', String.raw`\s+`)}`, 'di');

/** The statements that would act on the whole server, or drop a database. */
const SERVER_WIDE = pattern(
  String.raw`(?:SET (?:@@GLOBAL\.|GLOBAL\b|(?:@@)?(?:SESSION\.)?SQL_LOG_BIN\b)|DROP (?:DATABASE|SCHEMA)\b` +
    String.raw`|CHANGE (?:MASTER|REPLICATION)\b|(?:START|STOP) (?:SLAVE|REPLICA)\b|FLUSH\b)`,
);
const USE = pattern(`USE (${NAME})`);
const DATABASE = pattern(`(CREATE|ALTER) (?:DATABASE|SCHEMA) (?:IF NOT EXISTS )?(${NAME})`);
const CHARSET_OPTIONS = /\b(?:CHARACTER\s+SET|CHARSET|COLLATE)[\s=]+\w+/gi;
/**
 * A statement about a view or a stored program. The groups are the definer, the database before a trigger's name, the
 * database before its table, and an event's `ENABLE`.
 */
const PROGRAM = pattern(
  String.raw`(?:CREATE|ALTER|DROP) (?:OR REPLACE )?(?:ALGORITHM\s*=\s*\w+ )?` +
    String.raw`(DEFINER\s*=\s*${NAME}(?:@(?:${NAME}|[\w.]+)|\(\))? )?(?:SQL SECURITY \w+ )?(?:AGGREGATE )?` +
    String.raw`(?:TRIGGER (?:IF NOT EXISTS )?(${NAME}\.)?${NAME} \w+ \w+ ON (${NAME}\.)?` +
    String.raw`|EVENT [^]*? PRESERVE (ENABLE)\b|(?:VIEW|TRIGGER|EVENT|FUNCTION|PROCEDURE|PACKAGE)\b)`,
);
/** MariaDB may name the database of a sequence in a column's default. */
const SEQUENCE = /^( {2}`.* DEFAULT \(?nextval\()`[^`]+`\./gm;

/** A statement that creates a view or a stored program. The groups are its kind, its name, and a trigger's table. */
const CREATED = new RegExp(
  String.raw`^\s*CREATE\b[^]*?\s(VIEW|TRIGGER|EVENT|FUNCTION|PROCEDURE|PACKAGE(?: BODY)?)\s+` +
    String.raw`(?:IF NOT EXISTS\s+)?(${NAME})(?:\s+(?:BEFORE|AFTER)\s[^]*?\sON\s+(${NAME}))?`,
  'i',
);

/** In this mode the server takes every value that a column can hold. */
export const ROWS_MODE = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
/** Matches the mode that `mysqldump` sets. The loader replaces it, because it would turn 30 February into zeros. */
const DUMP_MODE = /(?<=^\/\*!\d+ SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE=')NO_AUTO_VALUE_ON_ZERO/;

/**
 * The start of a statement. MySQL runs the text inside a `!` comment, so spaces replace the comment's delimiters, and
 * every position stays the same.
 */
const headOf = (text: string): string =>
  text.slice(0, HEAD_BYTES).replace(/\/\*M?!\d*|\*\//g, (mark) => ' '.repeat(mark.length));

/** What a step's text creates, with a `kind` such as `trigger`. */
export function createdBy(program: string): { readonly kind: string; readonly name: string } | null {
  const [, kind, name = ''] = CREATED.exec(headOf(program)) ?? [];
  return kind === undefined ? null : { kind: kind.toLowerCase(), name: fromBytes(unquoted(name)) };
}

/** The table of a trigger, as its statement spells it. */
export const triggerTableOf = (program: string): string | undefined => CREATED.exec(headOf(program))?.[3];

/**
 * Decides what the loader does with a statement. It removes a DEFINER clause, so that the service's own login becomes
 * the definer. It also removes the database's name from a trigger's head. It changes no byte of a body or of a row.
 */
export function stepOf(text: string): LoadStep {
  if (text.startsWith('INSERT ')) return { kind: 'run', text };
  const head = headOf(text);
  if (DUMP_MODE.test(text.slice(0, HEAD_BYTES))) return { kind: 'run', text: text.replace(DUMP_MODE, ROWS_MODE) };
  if (SERVER_WIDE.test(head)) return { kind: 'skip' };

  const [, usedDatabase] = USE.exec(head) ?? [];
  if (usedDatabase !== undefined) return { kind: 'database', name: unquoted(usedDatabase) };
  const [start, verb, name] = DATABASE.exec(head) ?? [];
  if (start !== undefined && name !== undefined) {
    const characters = head.slice(start.length).match(CHARSET_OPTIONS);
    const options = characters && `ALTER DATABASE ${characters.join(' ')}`;
    if (verb?.toUpperCase() === 'CREATE')
      return { kind: 'database', name: unquoted(name), ...(options && { options }) };
    return options ? { kind: 'program', text: options, trial: options } : { kind: 'skip' };
  }

  const [whole, definer, triggerDatabase, tableDatabase, enable] = PROGRAM.exec(head)?.indices ?? [];
  if (whole === undefined)
    return { kind: 'run', text: text.startsWith('CREATE TABLE ') ? text.replace(SEQUENCE, '$1') : text };
  // The last range is removed first, so that the positions of the others stay valid.
  const cut = (from: string): string => [tableDatabase, triggerDatabase, definer].reduce<string>(withoutRange, from);
  // An event must not change the rows while they wait to be put in place.
  const trial = enable ? `${text.slice(0, enable[0])}DISABLE${text.slice(enable[1])}` : text;
  return { kind: 'program', text: cut(text), trial: cut(trial) };
}

/** Cuts a range out of a statement. The end of a comment, or the space that ends the range, stays. */
function withoutRange(text: string, range: readonly [number, number] | undefined): string {
  if (range === undefined) return text;
  const [start, end] = range;
  const ending = text.slice(start, end).match(/\s*\*\/[^]*$|\s+$/)?.[0] ?? '';
  return text.slice(0, start) + ending + text.slice(end);
}
