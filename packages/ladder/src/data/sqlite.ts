import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import {
  absent,
  type ChangedRows,
  changeSqliteRows,
  type Evidence,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import type { Slot } from '../ladder/model.ts';
import { type AppControl, standing } from './app-control.ts';
import type { AppData } from './app-data.ts';
import { entitled } from './entitled.ts';
import { copyDiscarded, neutralisedLines, withNeutralisingLoad } from './neutralising-load.ts';
import { part } from './report.ts';
import {
  BUSY_TIMEOUT_MS,
  copyDatabase,
  damageOf,
  discard,
  messageOf,
  reading,
  replaceDatabase,
  type SqliteWatermark,
  watermarkOf,
} from './sqlite-database.ts';
import { keepLease } from './sqlite-lease.ts';
import type { Watermark } from './watermark.ts';

export interface SqliteOptions {
  /** A human-readable description of the data. */
  readonly description: string;
  /** The database file of a slot. */
  readonly locate: (slot: Slot) => string;
  readonly standing: AppControl;
  /** If omitted, the time of the last write is unknown, and every overwrite needs confirmation. */
  readonly watermark?: SqliteWatermark;
  /** Named statements that remove a copy's outside effects. They run once on a loaded copy, in one transaction. */
  readonly neutralise?: readonly { readonly what: string; readonly statement: string }[];
}

const SQLITE_ERROR = 1;

/** The name of the database in a staging directory. */
export const SQLITE_DUMP = 'database.sqlite';

/**
 * The data of an application in one SQLite database. It is copied with SQLite's own backup, in one read transaction,
 * while the application runs, and loaded by SQLite's own backup into the database of the slot: all of it in one
 * transaction.
 */
export function sqliteData(options: SqliteOptions): AppData {
  return withNeutralisingLoad({
    describe: () => options.description,
    ...standing(options.standing),

    async dump(slot, staging) {
      const file = options.locate(slot);
      if (!existsSync(file)) {
        const nothing = part.failed('database', `${file} does not exist`);
        return ok({ parts: [nothing], watermark: null, appMeta: {} });
      }
      return answered(file, async () => {
        const copy = join(staging, SQLITE_DUMP);
        await copyDatabase(file, copy);
        return reading(copy, (database) => {
          const damage = damageOf(database);
          const mark = damage === null && options.watermark ? watermarkOf(database, options.watermark) : null;
          const counts = Object.values(mark?.magnitude ?? {});
          const rows = counts.length === 0 ? null : counts.reduce((sum, count) => sum + count, 0);
          const whole = damage === null ? part.complete('database', rows) : part.failed('database', damage);
          return ok({ parts: [whole], watermark: mark, appMeta: {} });
        });
      });
    },

    async load({ neutralises, beforeExchange }, clearance, slot, staging, token) {
      const may = entitled(clearance, slot, token);
      if (!may.ok) return may;
      const [staged, file] = [join(staging, SQLITE_DUMP), options.locate(slot)];
      if (!existsSync(staged)) return unusable(`${staged} does not exist`);
      return answered(file, async () => {
        const damage = reading(staged, damageOf);
        if (damage !== null) return unusable(`${staged} is damaged: ${damage}`);
        const incoming = `${file}.incoming`;
        await discard(incoming);
        try {
          await copyDatabase(staged, incoming);
          const done = neutralises ? await neutralise(incoming, options) : ok([]);
          if (!done.ok) return copyDiscarded(slot, done.refusal);
          const ready = await beforeExchange(done.value);
          if (!ready.ok) return ready;
          keepLease(incoming, file);
          await replaceDatabase(incoming, file);
          const parts = [part.complete('database', null)];
          return ok({ parts, neutralised: neutralisedLines(done.value), changedRows: done.value });
        } finally {
          await discard(incoming);
        }
      });
    },

    async watermark(slot): Promise<Evidence<Watermark>> {
      const file = options.locate(slot);
      const { watermark } = options;
      if (watermark === undefined) return unknown('no watermark is configured');
      if (!existsSync(file)) return absent;
      try {
        return seen(reading(file, (database) => watermarkOf(database, watermark)));
      } catch (error) {
        return unknown(messageOf(error));
      }
    },

    async neutraliseAfterLoad(clearance, slot, token) {
      const may = entitled(clearance, slot, token);
      if (!may.ok) return may;
      const done = await neutralise(options.locate(slot), options);
      return done.ok ? ok(neutralisedLines(done.value)) : done;
    },
  });
}

function neutralise(file: string, options: SqliteOptions): Promise<Outcome<readonly ChangedRows[]>> {
  return answered(file, async () => {
    const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
    try {
      database.exec('PRAGMA secure_delete = ON; BEGIN IMMEDIATE');
      const done = (options.neutralise ?? []).map(({ what, statement }) => ({
        what,
        rows: changeSqliteRows(database, statement),
      }));
      database.exec('COMMIT');
      // Vacuum, because free pages would still hold the old rows.
      if (done.length > 0) vacuum(database);
      return ok(done);
    } finally {
      database.close();
    }
  });
}

/**
 * VACUUM fails if the schema uses the app's own collation or function. That error is ignored, and only `secure_delete`
 * then erases the old rows.
 */
function vacuum(database: DatabaseSync): void {
  try {
    database.exec('VACUUM');
  } catch (error) {
    if (Object(error).errcode % 256 !== SQLITE_ERROR) throw error;
  }
}

/** Turns SQLite errors into refusals. The existing data is unchanged. */
async function answered<T>(file: string, work: () => Promise<Outcome<T>> | Outcome<T>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    return refused(refusal('data-not-reached', `The database ${file} could not be used: ${messageOf(error)}.`));
  }
}

const unusable = (because: string): Outcome<never> =>
  refused(refusal('data-unusable', `The copy cannot be loaded: ${because}.`));
