// Finds the names of databases inside views and stored programs. They matter because a dump is loaded into a database
// of another name.

import { fromBytes, NAME, STRING, unquoted } from './text.ts';

const QUOTED = '`(?:[^`]|``)*`';
/** A literal, or a name with all its parts, as the server prints them. */
const PRINTED = new RegExp(
  String.raw`${STRING}|((?:from|join) \(*|val\()?(${QUOTED})(?:\.(${QUOTED})(\.${QUOTED}|\()?)?`,
  'g',
);
const IDENTIFIER = `(?!')${NAME}`;
const QUALIFIED = new RegExp(
  String.raw`${STRING}|(?:#|-- ).*|/\*(?!M?!)[^]*?\*/|\b(?:KEY\s+UPDATE|(?:EXTRACT|TRIM)\s*\([^()]*?FROM)\b|` +
    String.raw`(\b(?:INSERT|REPLACE|IGNORE|INTO|FROM|JOIN|UPDATE|TABLE|TRUNCATE|CALL)\b[\s(]*)?` +
    String.raw`(${IDENTIFIER})(?:\s*\.\s*(${IDENTIFIER})([.(])?)|${IDENTIFIER}`,
  'gi',
);

/** Takes a database's name out of a view. A table may have that name too, so the position in the query decides. */
export const withoutDatabase = (view: string, database: string): string =>
  view.replace(PRINTED, (match, before = '', first = '', second?: string, after = '') =>
    second !== undefined && unquoted(first) === database && (before || after) ? `${before}${second}${after}` : match,
  );

export interface LoadedNames {
  /** The name of the state's database, and of the one that was dumped, if the dump has it. */
  readonly own: string;
  readonly old: string | null;
  /** The dump's tables, views and routines. */
  readonly objects: ReadonlySet<string>;
}

/** The other databases in which a stored program looks for an object of its own dump. */
export function otherDatabasesIn(program: string, { own, old, objects }: LoadedNames): readonly string[] {
  const databases = new Set<string>();
  for (const [, keyword, first, second = '', after] of program.matchAll(QUALIFIED)) {
    if (first === undefined || !objects.has(fromBytes(unquoted(second)))) continue;
    const name = unquoted(first);
    // `a.b` may also be a table and its column. `a` counts as a database after a keyword such as FROM, before a third
    // part or a call, or if it is the dumped database's name and means neither an object nor a trigger's row.
    const isDatabase = keyword || after || (name === old && !objects.has(name) && !/^(?:old|new)$/i.test(name));
    if (isDatabase && name !== own) databases.add(fromBytes(name));
  }
  return [...databases];
}
