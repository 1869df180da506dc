import { join } from 'node:path';
import type { DatabaseAccess } from '@idunn/authority';
import { messageOf, type Outcome } from '@idunn/kernel';
import { unlinkIfThere } from '../../../system/files.ts';
import { inSession } from '../connection.ts';
import { dumpDatabase, loadDump } from '../dump.ts';
import { createDatabase, type EmptyDatabase, lackingExtension } from './empty-database.ts';
import type { Selection } from './selection.ts';
import type { DatabaseDeps, SourceDatabase } from './source.ts';
import { LARGE_OBJECTS } from './survey.ts';

/** A copy of a database on a temporary server. */
export interface DatabaseCopy extends EmptyDatabase {
  readonly source: SourceDatabase;
  readonly selection: Selection;
  /** For the programs. */
  readonly access: DatabaseAccess;
  readonly superuserUrl: string;
  readonly copyMs: number;
}

/** Only an administrator can create these, and a user mapping holds the password of a live server (P5). */
const NEVER_COPIED = ['EVENT TRIGGER ', 'COMMENT - EVENT TRIGGER ', 'USER MAPPING '];

/** Runs `work` on a new copy, and deletes the copy. Throws if the server, the dump or the load fails. */
export async function withCopy<T>(
  { temporary, clock }: DatabaseDeps,
  { source, selection }: Pick<DatabaseCopy, 'source' | 'selection'>,
  signal: AbortSignal,
  work: (copy: DatabaseCopy) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const beganMs = clock.monotonicMs();
  await using server = await temporary.start(source.programs, source.serverSettings, signal);
  const created = await createDatabase(server, source);
  if (!created.ok) return created;
  const copy = { ...created.value, source, selection, superuserUrl: server.urlOf(source.database) };
  try {
    if (source.exists) await fill(copy, join(server.scratch, 'dump'), signal);
  } catch (error) {
    // Only the load shows whether anything depends on an extension that was left out.
    if (copy.absentExtensions.length === 0 || !/ERROR: .* does not exist/.test(messageOf(error))) throw error;
    return lackingExtension(copy.absentExtensions.join(' or '), source.major, 'this machine lacks it');
  }
  const access = { url: copy.url.replace(/host=[^&]*&/, ''), socket: server.socket };
  return await work({ ...copy, access, copyMs: Math.round(clock.monotonicMs() - beganMs) });
}

/** The owner loads the dump. A load runs the program's functions, which must not get a superuser's rights. */
async function fill(
  { source, selection, url, absentExtensions }: Pick<DatabaseCopy, 'source' | 'selection' | keyof EmptyDatabase>,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const parts = selection.leftOut.flatMap((table) => table.parts);
  const without = parts.map((part) => (part === LARGE_OBJECTS ? '--no-blobs' : `--exclude-table-data=${part}`));
  await dumpDatabase(source.programs, source.url, {
    file,
    signal,
    argv: ['--no-publications', '--no-security-labels', ...without],
  });
  const skipped = [
    ...NEVER_COPIED,
    ...absentExtensions.map((name) => `EXTENSION - ${name} `),
    ...selection.dangling.flatMap(({ entries }) => entries),
    ...source.extensions.filter(({ isOwners }) => !isOwners).map(({ schema }) => `SCHEMA - ${schema} `),
  ];
  // In the dump's order, because a view may read another.
  const views: string[] = [];
  const keeps = (entry: string): boolean => {
    const view = source.views.find((one) => entry.startsWith(one.entry));
    if (view !== undefined) views.push(view.name);
    return view === undefined && !skipped.some((start) => entry.startsWith(start));
  };
  await loadDump(source.programs, url, { file, signal, keeps });
  await unlinkIfThere(file);
  if (selection.dangling.length + views.length === 0) return;
  await inSession(url, async (session) => {
    for (const { statement } of selection.dangling) await session.query(`${statement} NOT VALID`);
    // A view's query may fail on empty tables. It then stays unpopulated, which only a reader of it notices.
    for (const name of views) await session.query(`REFRESH MATERIALIZED VIEW ${name}`).catch(() => {});
  });
}
