import { join } from 'node:path';
import { type DumpBytes, filtered, layersOf } from '../../server/packings.ts';
import type { Programs } from '../programs.ts';

/** A file that holds what `pg_dump` or `pg_dumpall` wrote, or other SQL. */
export interface DumpFile {
  /** Whether the dump has the custom or the tar format, which only `pg_restore` reads. */
  readonly isArchive: boolean;
  /** Reads the dump from its start, unpacked. */
  open(): DumpBytes;
}

const ARCHIVE = /^(?:PGDMP|toc\.dat\0)/;
const SQL = /^(?:\xef\xbb\xbf)?\s*(?:--|\/\*|\\[a-z]|(?:SET|CREATE|BEGIN|START|DROP|SELECT|INSERT|ALTER|COPY|DO)\b)/i;
/** Tells the format by the content. Returns `null` for any other file, and throws if it cannot be unpacked. */
export async function openDumpFile(file: string): Promise<DumpFile | null> {
  for await (const { head, open } of layersOf(file)) {
    if (/^-- (?:MySQL|MariaDB) dump/m.test(head))
      throw new Error('it is a dump of MySQL, which PostgreSQL cannot read');
    if (ARCHIVE.test(head) || SQL.test(head)) return { isArchive: ARCHIVE.test(head), open };
  }
  return null;
}

/** The SQL of an archive, with the statements that create its database. `pg_restore` gets no login. */
export const sqlOf = (dump: DumpFile, { directory }: Programs, ...argv: readonly string[]): DumpBytes =>
  filtered(dump.open(), join(directory, 'pg_restore'), ['--create', '--file=-', ...argv]);
