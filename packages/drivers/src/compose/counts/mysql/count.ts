import { clientCommand } from '@idunn/config';
import { COUNTING, firstRowsOf, type ServerTable } from '@idunn/stores/counts';
import type { RunInContainer } from '../../postgres/containers.ts';
import { END, linesOf } from '../client-output.ts';

/** The client cannot build statements, so it runs twice. Names travel in hexadecimal, since they may hold any sign. */
export async function countMysql(run: RunInContainer): Promise<readonly ServerTable[]> {
  const ask = async (statements: readonly string[], options: readonly string[]): Promise<readonly string[][]> => {
    const client = clientCommand('mysql', 'read', ['--batch', '--skip-column-names', '--binary-mode', ...options]);
    const script = [...statements, `SELECT '${END}'`].map((statement) => `${statement};\n`).join('');
    const lines = await linesOf(run, client, { input: bytesOf(script) });
    return lines.map((line) => line.split('\t'));
  };
  const list = `SELECT hex(place), hex(name), hex(quoted), estimate FROM (${COUNTING.mysql.tables}) listed`;
  const listed = (await ask([COUNTING.mysql.limits[0], list], [])).map(([place, name, quoted, estimate]) => ({
    place: fromHex(place),
    name: fromHex(name),
    quoted: fromHex(quoted),
    estimate: Number(estimate),
  }));
  const queries = listed.map(({ quoted }, at) => `SELECT ${at}, count(*) FROM ${firstRowsOf(quoted)}`);
  const rows = await ask([...COUNTING.mysql.limits, ...queries], ['--force']);
  const counts = new Map(rows.map(([at, count]) => [Number(at), Number(count)]));
  return listed.map(({ place, name, estimate }, at) => ({ place, name, estimate, count: counts.get(at) ?? null }));
}

const fromHex = (hex = ''): string => Buffer.from(hex, 'hex').toString();

async function* bytesOf(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}
