// The dump and the restore of a state, for a database that a ladder's places file names. Idunn need not have created
// it, so it has no row, claim or lease.
import { type ChangedRows, messageOf } from '@idunn/kernel';
import type { ReachedDatabase } from './access.ts';
import { hasErrno, quote, withSession } from './connection.ts';
import { runCounting } from './copies.ts';
import { writeDump } from './dump/write.ts';
import { hiddenBy } from './grants.ts';
import { loadBeside, openMysqlDump } from './load.ts';
import { dropLogin, openLogin } from './logins.ts';
import { PROGRAMS, placeLoaded, tablesIn } from './place.ts';
import { versionOf } from './programs.ts';
import { whyBusy } from './restore.ts';
import { createDatabase } from './row.ts';
import { tablesOf } from './tables.ts';
import type { MysqlAddress } from './url.ts';
import { type MysqlWatermark, readWatermark, type WatermarkQuery } from './watermark.ts';

const NO_DATABASE = 1049;
/** A database has this empty table during an exchange, which takes its views and stored programs away for a time. */
const UNFINISHED = 'idunn$unfinished_load';
/** The command's own end is the only interruption. */
const signal = new AbortController().signal;

/** Each method opens its own session, and throws if the server refuses. */
export class NamedMysqlDatabase {
  readonly #admin: MysqlAddress;
  readonly #name: string;
  readonly #incoming: string;
  readonly #previous: string;

  constructor(admin: MysqlAddress, name: string) {
    this.#admin = admin;
    this.#name = name;
    this.#incoming = `${name}_incoming`;
    this.#previous = `${name}_previous`;
  }

  dump(file: string, query: WatermarkQuery | undefined) {
    return this.#use(async (db) => {
      await checkWhole(db);
      let watermark = null as MysqlWatermark | null;
      const { inexact, brokenViews } = await writeDump(db, {
        file,
        signal,
        mayLock: true,
        async inSnapshot(session) {
          if (query) watermark = await readWatermark(session, query);
        },
      });
      const warnings = [
        ...inexact.map(({ what, remedy }) => `A load cannot bring back ${what}. ${remedy}`),
        ...brokenViews.map((view) => `The view ${view} is broken.`),
      ];
      return { tables: (await tablesOf(db)).length, warnings, watermark };
    });
  }

  /** `null` if the database does not exist. */
  watermark(query: WatermarkQuery): Promise<MysqlWatermark | null> {
    return withSession({ ...this.#admin, database: this.#name }, (session) => readWatermark(session, query)).catch(
      (error: unknown) => (hasErrno(error, NO_DATABASE) ? null : Promise.reject(error)),
    );
  }

  async loadBeside(file: string) {
    const open = await openMysqlDump(file);
    if (open === null) throw new Error('the copy has no dump of MySQL or MariaDB');
    await this.discard();
    return this.#use(async (db) => {
      const warnings = await loadBeside(db, this.#incoming, open(), signal);
      const tables = await tablesIn(db.session, this.#incoming);
      return { tables: tables.filter((table) => table !== PROGRAMS).length, warnings };
    });
  }

  /** Runs statements on the loaded copy, with a login that reaches no other database. */
  neutralise(statements: readonly { readonly what: string; readonly statement: string }[]) {
    return this.#use(async (db) => {
      const changed: ChangedRows[] = [];
      const login = await openLogin(db, 'load', undefined, this.#incoming);
      for (const { what, statement } of statements) {
        const rows = await withSession(login, (session) => runCounting(session, statement), { sendsBytes: true }).catch(
          (error: unknown) => Promise.reject(new Error(`"${what}": ${messageOf(error)}`)),
        );
        changed.push({ what, rows });
      }
      await dropLogin(db, 'load');
      // The history of a table would keep what the statements have removed.
      for (const { name, type } of await tablesOf({ ...db, name: this.#incoming })) {
        if (type === 'SYSTEM VERSIONED')
          await db.session.query(`DELETE HISTORY FROM ${quote(this.#incoming)}.${quote(name)}`);
      }
      return changed;
    });
  }

  /** Throws while somebody's transaction would block the exchange. */
  checkSessions(): Promise<void> {
    return this.#use(async (db) => {
      const busy = await whyBusy(db);
      if (busy !== null) throw new Error(`${busy.reason} ${busy.remedy}`);
    });
  }

  exchange(): Promise<void> {
    return this.#use(async (db) => {
      await db.session.query(`DROP DATABASE IF EXISTS ${quote(this.#previous)}`);
      await createDatabase(db);
      // The database's own mark leaves with its tables, and that of the copy comes in.
      for (const database of [this.#name, this.#incoming])
        await db.session.query(`CREATE TABLE IF NOT EXISTS ${markIn(database)} (id int PRIMARY KEY)`);
      await placeLoaded(db, this.#incoming, this.#previous);
      await db.session.query(`DROP TABLE ${markIn(this.#name)}, ${markIn(this.#previous)}`);
      await db.session.query(`DROP TABLE ${quote(this.#previous)}.${quote(PROGRAMS)}`);
      await db.session.query(`DROP DATABASE ${quote(this.#incoming)}`);
    });
  }

  discard(): Promise<void> {
    return this.#use(async (db) => {
      await db.session.query(`DROP DATABASE IF EXISTS ${quote(this.#incoming)}`);
      await dropLogin(db, 'load');
    });
  }

  #use<T>(work: (db: ReachedDatabase) => Promise<T>): Promise<T> {
    return withSession(this.#admin, async (session) => {
      const version = await versionOf(session);
      if (!version.ok) throw new Error(version.refusal.reason);
      return work({ admin: this.#admin, name: this.#name, session });
    });
  }
}

const markIn = (database: string): string => `${quote(database)}.${quote(UNFINISHED)}`;

/** Throws if a dump could lack a part of the database. A load of that dump would delete that part for good. */
async function checkWhole({ session, admin, name }: ReachedDatabase): Promise<void> {
  const grants = (await session.query<object>('SHOW GRANTS')).flatMap((row) => Object.values(row).map(String));
  const hidden = hiddenBy(grants, name);
  if (hidden.length > 0) {
    const objects = hidden.map((one) => one.objects).join(', ');
    const privileges = hidden.map((one) => one.privilege).join(', ');
    throw new Error(
      `the server hides its ${objects} from ${admin.user}, so a dump could lack some. ` +
        `Grant ${privileges} on the database to that user`,
    );
  }
  if ((await tablesIn(session, name)).includes(UNFINISHED))
    throw new Error('a load into it has not finished, so it may lack its views and triggers. Repeat that load');
}
