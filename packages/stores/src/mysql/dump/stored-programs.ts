import { quote } from '../connection.ts';
import { pausedEvents } from '../events.ts';
import { fromBytes, stringLiteral, toBytes } from '../text.ts';
import { type DumpSource, firstRow } from './source.ts';

/**
 * The queries that list stored programs. A package comes before its body, and the triggers of a table in the order in
 * which they fire.
 */
const LISTS = {
  routines: `SELECT ROUTINE_TYPE AS kind, ROUTINE_NAME AS name FROM information_schema.ROUTINES
    WHERE ROUTINE_SCHEMA = ? ORDER BY 1, 2`,
  triggers: `SELECT 'TRIGGER' AS kind, TRIGGER_NAME AS name FROM information_schema.TRIGGERS
    WHERE TRIGGER_SCHEMA = ? ORDER BY ACTION_ORDER, 2`,
  events: "SELECT 'EVENT' AS kind, EVENT_NAME AS name FROM information_schema.EVENTS WHERE EVENT_SCHEMA = ? ORDER BY 2",
} as const;

/** Yields the statements that create stored programs, each under the settings that it was made with. */
export async function* programsOf(
  source: DumpSource,
  list: keyof typeof LISTS,
  databaseCollation: string,
): AsyncGenerator<string> {
  const paused = list === 'events' ? await pausedEvents(source) : [];
  const collate = (collation: string): string => `ALTER DATABASE ${quote(source.name)} COLLATE ${collation}`;
  const programs = await source.session.query<Record<'kind' | 'name', string>>(LISTS[list], [source.name]);
  for (const { kind, name } of programs) {
    const [, mode, ...rest] = await firstRow(source, `SHOW CREATE ${kind} ${quote(name)}`);
    const [zone, printed, charset = '', collation, createdUnder = ''] = kind === 'EVENT' ? rest : ['+00:00', ...rest];
    if (!printed) throw new Error(`the administrator may not read the ${kind.toLowerCase()} ${name}`);

    yield `SET sql_mode = '${mode}', time_zone = '${zone}', NAMES utf8mb4`;
    yield toBytes(`DROP ${kind} IF EXISTS ${quote(name)}`);
    yield `SET character_set_client = ${charset}, collation_connection = ${collation}`;
    if (createdUnder !== databaseCollation) yield collate(createdUnder);

    const statement = await inClientCharset(source, printed, kind, charset);
    const text = paused.some((event) => event.name === name) ? withEventEnabled(statement) : statement;
    // A body has semicolons, so it needs another delimiter. That gets its own line, as the body may end in a comment.
    yield `DELIMITER ;;\n${text}\n;;\nDELIMITER `;
    if (createdUnder !== databaseCollation) yield collate(databaseCollation);
  }
}

/**
 * Converts the head of a stored program to its client's character set. The server prints the head in UTF-8, and the
 * rest as the client sent it.
 */
async function inClientCharset(source: DumpSource, statement: string, kind: string, charset: string): Promise<string> {
  const [head = ''] = /^.*?(?:[`"]\(| FOR EACH ROW | DO )/.exec(statement) ?? [];
  // MariaDB mixes the two character sets only in an event.
  if (charset.startsWith('utf8') || (source.isMariadb && kind !== 'EVENT')) return statement;
  const [converted] = await firstRow(source, `SELECT CONVERT(${stringLiteral(fromBytes(head))} USING ${charset})`);
  return `${converted}${statement.slice(head.length)}`;
}

/**
 * Enables a paused event in its statement. A one-time event that came due during the pause gets a new time, because the
 * server would drop it without running it.
 */
const withEventEnabled = (event: string): string =>
  event
    .replace(/(?<=ON SCHEDULE AT )'[^']+'/, 'GREATEST(TIMESTAMP $&, NOW() + INTERVAL 2 SECOND)')
    .replace(/(?<= PRESERVE )DISABLE ON (?:SLAVE|REPLICA)/, 'ENABLE');
