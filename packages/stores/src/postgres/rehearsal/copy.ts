import { join } from 'node:path';
import type { DatabaseAccess } from '@idunn/authority';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import { unlinkIfThere } from '@idunn/system/files';
import type { Selection } from '../../server/selection.ts';
import { inSession } from '../connection.ts';
import { dumpDatabase } from '../dump.ts';
import { openDump } from '../load.ts';
import { openByteSession } from '../loading/byte-session.ts';
import { fillDatabase } from '../loading/fill.ts';
import { copySettings, createDatabase, type EmptyDatabase, lackingExtension } from './empty-database.ts';
import type { DatabaseDeps, SourceDatabase } from './source.ts';
import type { ForeignKey, SizedTable } from './survey.ts';
import { LARGE_OBJECTS } from './survey.ts';

/** A copy of a database on a temporary server. */
export interface DatabaseCopy extends EmptyDatabase {
  readonly source: SourceDatabase;
  readonly selection: Selection<SizedTable, ForeignKey>;
  /** How the programs reach the copy. */
  readonly access: DatabaseAccess;
  readonly superuserUrl: string;
  readonly copyMs: number;
}

/** A user mapping is never copied, because it holds the password of a live server (P5). */
const NEVER_COPIED = 'USER MAPPING ';

/** Runs `work` on a new copy, and deletes the copy. Throws if the server, the dump or the load fails. */
export async function withCopy<T>(
  { temporary, clock }: DatabaseDeps,
  { source, selection }: Pick<DatabaseCopy, 'source' | 'selection'>,
  signal: AbortSignal,
  work: (copy: DatabaseCopy) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const beganMs = clock.monotonicMs();
  await using server = await temporary.start(source.programs, source.serverSettings, signal, source.isolated);
  const created = await createDatabase(server, source);
  if (!created.ok) return created;
  const copy = { ...created.value, source, selection, superuserUrl: server.urlOf(source.database) };
  const file = join(server.scratch, 'dump');
  const filled = await (source.exists ? fill(copy, file, signal) : Promise.resolve(ok(null))).catch(
    (error: unknown) => {
      // Only the load shows whether anything depends on an extension that was left out.
      if (copy.absentExtensions.length === 0 || !/ does not exist/.test(messageOf(error))) throw error;
      return lackingExtension(copy.absentExtensions.join(' or '), source.major, 'this machine lacks it');
    },
  );
  if (!filled.ok) return filled;
  await copySettings(server, source);
  const access = { url: copy.url.replace(/host=[^&]*&/, ''), socket: server.socket };
  return await work({ ...copy, access, copyMs: Math.round(clock.monotonicMs() - beganMs) });
}

/** Loads as a restore does. Only then does the copy get what that load was denied, so as to be like the original. */
async function fill(
  copy: Pick<DatabaseCopy, 'source' | 'selection' | 'superuserUrl' | keyof EmptyDatabase>,
  file: string,
  signal: AbortSignal,
): Promise<Outcome<null>> {
  const { source, selection, url, absentExtensions } = copy;
  const parts = selection.leftOut.flatMap((table) => table.parts);
  const without = parts.map((part) => (part === LARGE_OBJECTS ? '--no-blobs' : `--exclude-table-data=${part}`));
  await dumpDatabase(source.programs, source.url, { file, signal, argv: without });
  const skipped = [
    NEVER_COPIED,
    ...absentExtensions.map((name) => `EXTENSION - ${name} `),
    ...selection.dangling.flatMap(({ entries }) => entries),
  ];
  const keeps = (entry: string): boolean => !skipped.some((start) => entry.startsWith(start));
  const { database } = source;
  const dump = await openDump(file, database, source.programs);
  const to = { database, owner: database, loader: url, takesAccess: true, keeps, signal };
  const filled = dump.ok ? await fillDatabase(dump.value, to) : dump;
  if (!filled.ok) return filled;
  await unlinkIfThere(file);
  if (selection.dangling.length > 0)
    await inSession(url, (session) =>
      session.query(selection.dangling.map((key) => `${key.statement} NOT VALID`).join(';')),
    );
  if (filled.value.denied.length > 0) {
    // None of these statements runs a function of the program, which must not get a superuser's rights.
    using session = await openByteSession(copy.superuserUrl, signal);
    for (const { text, rows } of filled.value.denied) await session.run(text, rows).catch(() => {});
  }
  return ok(null);
}
