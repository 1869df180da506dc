import { clientCommand } from '@idunn/config';
import { COUNTING, FIRST_ROWS_MS, FULL_COUNT_MS, firstRowsOf, fromStatistics } from '@idunn/stores/counts';
import type { RunInContainer } from '../../postgres/containers.ts';
import { END, type ListedTable, linesOf, numberIn, type ServerCounter } from '../client-output.ts';

export const mysqlCounter: ServerCounter = {
  list: listTables,
  async countAll(run, [quoted]) {
    const statements = [...COUNTING.mysql.limits(FULL_COUNT_MS), `SELECT count(*) FROM ${quoted}`];
    return numberIn((await query(run, statements, ['--force'])).flat());
  },
  // MySQL can take no sample, but its statistics follow each deleted row.
  estimate: async (_, { estimate }) => fromStatistics(estimate),
};

async function query(
  run: RunInContainer,
  statements: readonly string[],
  options: readonly string[],
): Promise<readonly string[][]> {
  const client = clientCommand('mysql', 'read', ['--batch', '--skip-column-names', '--binary-mode', ...options]);
  const script = [...statements, `SELECT '${END}'`].map((statement) => `${statement};\n`).join('');
  const lines = await linesOf(run, client, { input: bytesOf(script) });
  return lines.map((line) => line.split('\t'));
}

/** The client cannot build statements, so it runs twice. Names travel in hexadecimal, since they may hold any sign. */
async function listTables(run: RunInContainer): Promise<readonly ListedTable[]> {
  const limits = COUNTING.mysql.limits(FIRST_ROWS_MS);
  const list = `SELECT hex(place), hex(name), hex(quoted), estimate FROM (${COUNTING.mysql.tables}) listed`;
  const listed = (await query(run, [limits[0], list], [])).map(([place, name, quoted, estimate]) => ({
    place: fromHex(place),
    name: fromHex(name),
    quoted: fromHex(quoted),
    estimate: Number(estimate),
  }));
  const queries = listed.map(({ quoted }, at) => `SELECT ${at}, count(*) FROM ${firstRowsOf(quoted)}`);
  const rows = await query(run, [...limits, ...queries], ['--force']);
  const counts = new Map(rows.map(([at, count]) => [Number(at), Number(count)]));
  return listed.map(({ quoted, ...table }, at) => ({ ...table, address: [quoted], count: counts.get(at) ?? null }));
}

const fromHex = (hex = ''): string => Buffer.from(hex, 'hex').toString();

async function* bytesOf(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}
