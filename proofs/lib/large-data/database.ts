// The project's PostgreSQL, reached without Idunn.
import assert from 'node:assert/strict';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import type { Project } from '../../../tests/e2e/lib/compose-project.ts';

/** On the disk, with its share of a page and of the index. */
const ROW_BYTES = 1_190;
/** 1 kB of text, half of it hexadecimal noise. It compresses to about a quarter, as the tables of real apps do. */
const BODY = `${Array(4).fill("encode(sha512(float8send(random())), 'hex')").join(' || ')} || repeat('A photo. ', 56)`;

export async function sql(project: Project, ...statements: readonly string[]): Promise<string> {
  const id = (await project.containers())['db']?.id ?? assert.fail('the database has no container');
  const commands = statements.flatMap((one) => ['--command', one]);
  return docker('exec', id, 'psql', '--username=postgres', '--set=ON_ERROR_STOP=1', '-Atq', ...commands);
}

/** The log stays small meanwhile. Otherwise it would keep the size of this one load, which took an app years. */
export const rowStatements = (bytes: number): readonly string[] => [
  "ALTER SYSTEM SET max_wal_size = '32MB'",
  'SELECT pg_reload_conf()',
  `INSERT INTO notes (body) SELECT ${BODY} FROM generate_series(1, ${Math.round(bytes / ROW_BYTES)})`,
  'VACUUM (FREEZE, ANALYZE) notes',
  'CHECKPOINT',
  'ALTER SYSTEM RESET max_wal_size',
  'SELECT pg_reload_conf()',
];

export async function addRows(project: Project, bytes: number): Promise<void> {
  await sql(project, ...rowStatements(bytes));
}

/** Rewrites every hundredth row, so each lies in another page. The checkpoint stands for the hours that follow. */
export async function rewriteOnePercent(project: Project, round: number): Promise<void> {
  const rows = `SELECT generate_series(${round % 100}, (SELECT max(id) FROM notes), 100)`;
  await sql(project, `UPDATE notes SET body = ${BODY} WHERE id = ANY (ARRAY(${rows}))`, 'CHECKPOINT');
}
