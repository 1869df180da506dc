import { join } from 'node:path';
import type { Outcome } from '@idunn/kernel';
import { emptiedSince } from '../copy/findings.ts';
import { countInSession } from '../counts/server-rows.ts';
import { compareCatalogs } from '../server/compare.ts';
import { bytesOf, type Selection } from '../server/selection.ts';
import { leftOutOf } from '../server/stages.ts';
import type { TrialDatabase } from '../store/server-port.ts';
import type { MysqlDatabase } from './access.ts';
import { readMysqlCatalog, rememberCatalog } from './catalog.ts';
import { quote } from './connection.ts';
import { type CopyDeps, emptyCopy, type Likeness } from './copies.ts';
import { brokenViews } from './dump/views.ts';
import { writeDump } from './dump/write.ts';
import { lockOut, openLogin } from './logins.ts';
import { titleOf } from './programs.ts';
import { whyBusy } from './restore.ts';
import { tablesOf } from './tables.ts';

interface CopyOrder {
  readonly source: MysqlDatabase;
  readonly likeness: Required<Likeness>;
  readonly exists: boolean;
  readonly selection: Selection;
}

/** Copies the schema and the selected rows to a temporary server. Throws if that fails. */
export async function withTrialCopy<T>(
  { places }: CopyDeps,
  { source, likeness, exists, selection }: CopyOrder,
  signal: AbortSignal,
  attempt: (copy: TrialDatabase) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  await using undo = new AsyncDisposableStack();
  const { name, clock } = source;
  const { version, server } = likeness;
  const beganMs = clock.monotonicMs();
  const { db, scratch, fill } = await emptyCopy(source, likeness, { places, undo, signal });
  const leftOut = selection.leftOut.map((table) => table.name);
  const file = join(scratch, 'dump');
  const dump = exists ? await writeDump(source, { file, signal, leftOut }) : null;
  const access = await fill(dump && file);
  const copyMs = Math.round(clock.monotonicMs() - beganMs);
  const before = await readMysqlCatalog(db);
  const filled = await tablesWithRows(db);
  async function endSessions(): Promise<void> {
    await lockOut(db, 'app');
    await openLogin(db, 'app', new URL(access.url).password);
  }
  return await attempt({
    access,
    copyMs,
    copiedBytes: selection.copiedBytes,
    liveBytes: selection.copiedBytes + bytesOf(selection.leftOut),
    leftOut: leftOutOf(selection),
    warnings: [],
    endSessions,
    whyBusy: () => whyBusy(source),
    async differences() {
      const broken = (await brokenViews(db)).filter((view) => !dump?.brokenViews.includes(view));
      const used = titleOf(server);
      const wanted = titleOf(version);
      return [
        ...broken.map((view) => `The migration breaks the view ${view}. Replace or drop it in a migration.`),
        ...(used === wanted ? [] : [`The rehearsal ran on ${used}, not on ${wanted}.`]),
      ];
    },
    async emptiedTables() {
      const all = await tablesOf(db);
      const withRows = await tablesWithRows(db);
      const after = Object.fromEntries(all.map((table) => [table.name, Number(withRows.includes(table.name))]));
      return emptiedSince(Object.fromEntries(filled.map((table) => [table, 1])), after);
    },
    countRows: async (signal) =>
      (await countInSession(db.session, 'mysql', signal)).filter(({ place }) => place === name),
    async watch(what) {
      const content = await contentOf(db);
      // From here on, a table is open only if a program has used it.
      await db.session.query('FLUSH TABLES');
      return async () => {
        await endSessions();
        const open = await db.session.query<{ Table: string }>(`SHOW OPEN TABLES FROM ${quote(name)}`);
        const readsLeftOut = what !== 'writes' && open.some(({ Table }) => leftOut.includes(Table));
        return readsLeftOut || content !== (await contentOf(db));
      };
    },
    async compare() {
      const catalog = await readMysqlCatalog(db);
      const { changes, breaks } = compareCatalogs(before, catalog);
      return {
        changes,
        breaksOld: breaks,
        breaksSinceFirst: async (release) =>
          compareCatalogs(await rememberCatalog(source, release, catalog), catalog).breaks,
      };
    },
  });
}

/** A text that differs after any change of a row or of the schema. */
async function contentOf(db: MysqlDatabase): Promise<string> {
  const tables = (await tablesOf(db)).map(({ name }) => `${quote(db.name)}.${quote(name)}`);
  const sums = tables.length === 0 ? [] : await db.session.query(`CHECKSUM TABLE ${tables.join(', ')}`);
  return JSON.stringify([sums, await readMysqlCatalog(db)]);
}

async function tablesWithRows(db: MysqlDatabase): Promise<readonly string[]> {
  const found: string[] = [];
  for (const { name } of await tablesOf(db))
    if ((await db.session.query(`SELECT 1 FROM ${quote(db.name)}.${quote(name)} LIMIT 1`)).length > 0) found.push(name);
  return found;
}
