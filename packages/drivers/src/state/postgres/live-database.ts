import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MigrationEnd, MigrationGrant } from '@idunn/authority';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import { makeDirectory, placePrivate, readOwnIfThere, unlinkIfThere } from '../../system/files.ts';
import { stateOf } from '../backups/stores.ts';
import { bounded } from '../migration/findings.ts';
import { inSession, orRefusal } from './connection.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import { catalogSchema, readCatalog } from './rehearsal/catalog.ts';
import { compareCatalogs } from './rehearsal/compare.ts';
import { LIVE_SESSION } from './rehearsal/source.ts';

const INVALID_INDEXES = `SELECT indexrelid::regclass::text AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  WHERE NOT indisvalid AND relkind = 'i' ORDER BY 1`;

const LOCK_TIMEOUT = /lock timeout|55P03|LockNotAvailable|LockWaitTimeout/;
const LOCK_ADVICE =
  'A long query or an open transaction held a lock. The migration gave up, so that requests would not queue behind ' +
  'it. Deploy again when that has ended, or SET lock_timeout in the migration.';

/** One grant's access to the live PostgreSQL database. */
export class LiveDatabase {
  readonly #servers: PostgresServers;
  readonly #grant: MigrationGrant;
  readonly #directory: string;
  /** The catalog before the run. It exists from before the role is opened until the run's end is recorded. */
  readonly #file: string;

  constructor(servers: PostgresServers, grant: MigrationGrant, directory: string) {
    this.#servers = servers;
    this.#grant = grant;
    this.#directory = directory;
    this.#file = join(directory, `${grant.plan.target}.catalog`);
  }

  url(): Promise<Outcome<string>> {
    return this.#servers.urlOf(stateOf(this.#grant.plan), { kind: 'migration', grant: this.#grant.id });
  }

  /** Notes the catalog, and opens the migration's role. */
  async open(): Promise<Outcome<'open'>> {
    const { id, plan, epoch } = this.#grant;
    const catalog = await this.#read(readCatalog);
    if (!catalog.ok) return catalog;
    await makeDirectory(this.#directory);
    await placePrivate(this.#file, JSON.stringify(catalog.value));
    return this.#servers.openMigration(stateOf(plan), id, epoch);
  }

  mayBeOpen(): boolean {
    return existsSync(this.#file);
  }

  /** The server finishes a statement even after its program is gone, so only this ends a run (P2). */
  lockOut(): Promise<Outcome<'locked-out'>> {
    return this.#servers.lockOutMigration(stateOf(this.#grant.plan), this.#grant.id);
  }

  /** Adds to a failure what it left in the database. Call it after the lock-out. */
  async explain(end: MigrationEnd): Promise<MigrationEnd> {
    if (end.outcome === 'succeeded') return end;
    const left = await this.#remains().catch((error: unknown) => [unread(`${messageOf(error)}.`)]);
    return {
      ...end,
      detail: [end.detail, ...(LOCK_TIMEOUT.test(end.detail) ? [LOCK_ADVICE] : []), ...left].join('\n'),
    };
  }

  forget(): Promise<void> {
    return unlinkIfThere(this.#file);
  }

  async #remains(): Promise<readonly string[]> {
    const noted = readOwnIfThere(this.#file);
    if (!noted) return [unread('its earlier schema is lost.')];
    const found = await this.#read(async (session) => {
      const { changes } = compareCatalogs(catalogSchema.parse(JSON.parse(noted)), await readCatalog(session));
      const invalid = bounded((await session.query<{ name: string }>(INVALID_INDEXES)).map(({ name }) => name));
      const drop = `An index is invalid. Before you retry, run DROP INDEX IF EXISTS ${invalid.join(', ')}.`;
      // Where an undo may follow, the refusal says what became of the rows.
      const rows = this.#grant.overlap || this.#grant.withoutBackup ? ', but may have changed rows' : '';
      return [
        changes.length === 0
          ? `It left the schema unchanged${rows}.`
          : `It had already committed these changes: ${bounded(changes).join('; ')}.`,
        ...(invalid.length === 0 ? [] : [drop]),
      ];
    });
    return found.ok ? found.value : [unread(found.refusal.reason)];
  }

  async #read<T>(work: (session: Session) => Promise<T>): Promise<Outcome<T>> {
    const state = stateOf(this.#grant.plan);
    const url = await this.#servers.adminUrl(state, databaseOf(state));
    return url.ok ? orRefusal(async () => ok(await inSession(url.value, work, LIVE_SESSION))) : url;
  }
}

const unread = (because: string): string => `Idunn cannot tell what it changed in the database: ${because}`;
