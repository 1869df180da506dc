import type { MysqlDatabase } from '../access.ts';
import { hasErrno, quote } from '../connection.ts';
import { withoutDatabase } from '../names.ts';
import { NAME, STRING, stringLiteral, toBytes, unquoted } from '../text.ts';
import { type DumpSource, firstRow } from './source.ts';

type Database = Pick<MysqlDatabase, 'session' | 'name'>;

interface View {
  readonly name: string;
  readonly definition: string;
}

/**
 * The errors of a broken view. A table, column or function is gone or ambiguous, takes other arguments, or has a
 * collation that no longer fits.
 */
const BROKEN = [1052, 1054, 1146, 1176, 1191, 1267, 1270, 1271, 1305, 1318, 1356, 1462];
/** The errors of a view whose definer is gone. A load gives it a new one. */
const NO_DEFINER = [1045, 1449];
const MISSING = '`idunn$missing`';
const KEPT_DEFINITION = new RegExp(`(${STRING}) AS \`idunn\\$definition\``);
const READ_TABLE = new RegExp(String.raw`(?:from|join) \(*(?:${NAME}\.)?(${NAME})`, 'g');

const listViews = ({ session, name }: Database): Promise<readonly View[]> =>
  session.query<View>(
    `SELECT TABLE_NAME AS name, VIEW_DEFINITION AS definition FROM information_schema.VIEWS
      WHERE TABLE_SCHEMA = ? ORDER BY 1`,
    [name],
  );

/** The views that no query can use. MySQL lets a migration take away what a view reads. */
export async function brokenViews(db: Database): Promise<readonly string[]> {
  const broken: string[] = [];
  for (const { name } of await listViews(db)) {
    try {
      // Even with `LIMIT 0`, a query would run parts of the view.
      for (const what of ['COLUMNS FROM', 'CREATE VIEW'])
        await db.session.query(`SHOW ${what} ${quote(db.name)}.${quote(name)}`);
    } catch (error) {
      if (hasErrno(error, ...BROKEN)) broken.push(name);
      else if (!hasErrno(error, ...NO_DEFINER)) throw error;
    }
  }
  return broken;
}

/** Sorts the views, so that each comes after those that it reads. */
function inOrder(views: readonly View[]): readonly View[] {
  const waiting = new Map(views.map((view) => [view.name, view]));
  function take(name: string): readonly View[] {
    const view = waiting.get(name);
    if (view === undefined) return [];
    waiting.delete(name);
    return [...[...view.definition.matchAll(READ_TABLE)].flatMap(([, read = '']) => take(unquoted(read))), view];
  }
  return views.flatMap(({ name }) => take(name));
}

/** Yields the statements that create the views, as byte strings. */
export async function* viewsOf(source: DumpSource, broken: readonly string[]): AsyncGenerator<string> {
  for (const view of inOrder(await listViews(source))) {
    yield 'SET NAMES utf8mb4';
    yield toBytes(`DROP VIEW IF EXISTS ${quote(view.name)}`);
    if (broken.includes(view.name)) yield* placeholderFor(view).map(toBytes);
    else {
      const [, statement = '', charset, collation] = await firstRow(source, `SHOW CREATE VIEW ${quote(view.name)}`);
      yield `SET character_set_client = ${charset}, collation_connection = ${collation}`;
      yield withoutDatabase(statement, source.name);
    }
  }
}

/**
 * The statements for a view that stands in for a broken one, which the server refuses to create. It has the same name,
 * fails with the same error, and holds the definition as a text. So a later migration can alter, replace or drop it.
 */
function placeholderFor({ name, definition }: View): readonly string[] {
  const text = KEPT_DEFINITION.exec(definition)?.[1] ?? stringLiteral(definition);
  return [
    `CREATE VIEW ${MISSING} AS SELECT 1`,
    `CREATE VIEW ${quote(name)} AS SELECT ${text} AS \`idunn$definition\` FROM ${MISSING}`,
    `DROP VIEW ${MISSING}`,
  ];
}
