// The test's own view of a database. It shares no code with the dump, and lets the server compare the stored bytes.

import type { Session } from '../../server/session.ts';
import { hasErrno, quote, withSession } from '../connection.ts';
import { addressOf } from './server.ts';

const CATALOG = [
  ['SCHEMATA', 'SCHEMA_NAME'],
  ['TRIGGERS', 'TRIGGER_SCHEMA'],
  ['ROUTINES', 'ROUTINE_SCHEMA'],
  ['EVENTS', 'EVENT_SCHEMA'],
  ['COLUMN_PRIVILEGES', 'TABLE_SCHEMA'],
  ['REFERENTIAL_CONSTRAINTS', 'CONSTRAINT_SCHEMA'],
] as const;
const BROKEN_VIEW = 1356;
const IGNORED = [
  // MySQL repeats a column's character set once a definition has named its collation.
  / CHARACTER SET \w+(?= COLLATE)/g,
  // A view loses the name of its own database before a function.
  /`shop`\.(?=`\w+`\()/g,
  // A paused event takes the database's present collation. If that has an effect, it is an obstacle.
  /"DATABASE_COLLATION":"\w+"(?<="STATUS":"ENABLED".*)/g,
];

type Row = Readonly<Record<string, string>>;

/** One line for each row, definition and stored program. `url` is a superuser's. */
export function mysqlContent(url: string): Promise<readonly string[]> {
  return withSession(addressOf(url), async (session) => {
    const lines: string[] = [];
    const add = (label: string, rows: readonly Row[]): void => {
      for (const { CREATED: _, LAST_ALTERED: __, ...row } of rows) lines.push(`${label}: ${JSON.stringify(row)}`);
    };
    await session.query("SET sql_mode = ''");
    for (const [table, column] of CATALOG)
      add(table, await session.query(`SELECT * FROM information_schema.${table} WHERE ${column} = DATABASE()`));
    for (const [name = '', type = ''] of (await session.query<Row>('SHOW FULL TABLES')).map(Object.values<string>)) {
      add(
        name,
        await describe(session, quote(name), type).catch((error: unknown) =>
          hasErrno(error, BROKEN_VIEW) ? [{ is: 'broken' }] : Promise.reject(error),
        ),
      );
    }
    return lines.map((line) => IGNORED.reduce((rest, one) => rest.replace(one, ''), line)).toSorted();
  });
}

/** The text of a JSON document does not show the SQL types of its values. */
const typesAt = (column: string, path: string): string => `(SELECT JSON_ARRAYAGG(JSON_TYPE(found))
  FROM JSON_TABLE(${column}, '${path}' COLUMNS (found json PATH '$')) inside)`;

async function describe(session: Session, table: string, type: string): Promise<readonly Row[]> {
  const columns = await session.query<Record<'Field' | 'Type' | 'Default' | 'Extra', string>>(`DESCRIBE ${table}`);
  const values = columns.flatMap(({ Field, Type, Default, Extra }) => {
    const hasConstant = type === 'BASE TABLE' && Default !== null && Extra === '' && !Default.includes('(');
    return [quote(Field), ...(hasConstant ? [`DEFAULT(${quote(Field)})`] : [])].map((value) =>
      /^(?:float|double)/.test(Type) ? `CAST(${value} AS DOUBLE)` : `CONCAT(LENGTH(${value}), ' ', CRC32(${value}))`,
    );
  });
  const documents = columns.filter(({ Type }) => Type === 'json').map(({ Field }) => `${table}.${quote(Field)}`);
  values.push(...documents.flatMap((one) => ['$', '$**.*', '$**[*]'].map((path) => typesAt(one, path))));
  const versions = type === 'SYSTEM VERSIONED' ? 'FOR SYSTEM_TIME ALL' : '';
  // The checksum reads the stored bytes. Those of a JSON or a virtual column may differ for one value.
  const isSummed = !columns.some(({ Type, Extra }) => Type === 'json' || Extra.includes('VIRTUAL'));
  return [
    ...(await session.query<Row>(
      `SELECT ${values.map((one, at) => `${one} c${at}`).join()} FROM ${table} ${versions}`,
    )),
    ...(await session.query<Row>(`SHOW CREATE TABLE ${table}`)),
    ...(isSummed ? await session.query<Row>(`CHECKSUM TABLE ${table}`) : []),
  ];
}
