import { messageOf, type Outcome, ok, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { hasSqlState, identifier, inSession, NO_PRIVILEGE, type SqlError } from '../connection.ts';
import { OPTIONAL, withoutExtension } from '../extensions.ts';
import { type ByteSession, openByteSession } from './byte-session.ts';
import { type LateCheck, liftChecks, runAsProgram, WIDE_PATH } from './functions.ts';
import { Grantees } from './grantees.ts';
import { ifAnswered, Losses, UNDEFINED } from './losses.ts';
import { connectsTo, EXTENSION, type Outline } from './outline.ts';
import { Rights } from './rights.ts';
import { anyOf, NAME, readable, type Statement, unquoted } from './script.ts';

export interface Dump {
  readonly outline: Outline;
  statements(): AsyncIterable<Statement>;
}

/** A new database, and who fills it. */
export interface NewDatabase {
  readonly database: string;
  readonly owner: string;
  /** A login that acts as the owner, and has no other privilege. */
  readonly loader: string;
  /**
   * The login that creates the extensions which the owner may not, as a hosted server allows. It runs no text of the
   * dump.
   */
  readonly admin?: string;
  /** Whether the database takes its own privileges from the dump, too. */
  readonly takesAccess: boolean;
  /** Chooses among the dump's entries. */
  readonly keeps?: (entry: string) => boolean;
  readonly signal: AbortSignal;
}

export interface Filled {
  /** Each warning names something that did not come back as it was. */
  readonly warnings: readonly string[];
  /** The rows of extensions, the owners and the privileges, if the loader was denied any of them. */
  readonly denied: readonly { readonly text: string; readonly rows?: readonly string[] }[];
}

/**
 * The settings of a load's session. Its commits need not wait for the disk, because the swap's commit makes them
 * durable.
 */
const SESSION_SETTINGS = `SET statement_timeout = '6h'; SET lock_timeout = 0;
  SET idle_in_transaction_session_timeout = 0;
  SET idle_session_timeout = 0; SET synchronous_commit = off; SET client_min_messages = warning;
  SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'transaction_timeout'`;
/** A bare COMMIT would silently roll back a transaction in which a statement has failed. */
const COMMIT = 'SELECT; COMMIT';

/** The statements that concern the old server or session. `DROP DATABASE` would even hit the live database. */
const SKIPPED = anyOf(
  '\\\\',
  '(?:CREATE|ALTER|DROP) (?:DATABASE|ROLE|GROUP|USER(?! MAPPING)|TABLESPACE|SYSTEM)\\b',
  '(?:COMMENT|SECURITY LABEL FOR \\S+) ON (?:DATABASE|ROLE|TABLESPACE|EXTENSION)\\b',
  '(?:RE)?SET (?:SESSION AUTHORIZATION|ROLE\\b|\\w+_timeout|client_min_messages|default_tablespace|default_with_oids)',
  'SELECT \\* FROM pg_catalog.pg_restore_\\w+_stats',
);
/** The statements of `pg_dump --clean`. The last one stands in for a view whose rule is dropped. */
const CLEANING = anyOf(
  'DROP ',
  "ALTER (?:FOREIGN )?TABLE [^(']*\\sDROP ",
  'SELECT pg_catalog.lo_unlink',
  'CREATE OR REPLACE VIEW \\S+ AS SELECT NULL::',
);
/**
 * The statements that may fail. Their objects neither hold nor guard rows of the program, so the data comes back
 * without them.
 */
const DISPENSABLE = anyOf(
  '(?:CREATE|ALTER) (?:EVENT TRIGGER|PUBLICATION|SERVER|FOREIGN|USER MAPPING|CAST|TRANSFORM|OPERATOR (?:CLASS|FAMILY))',
  'CREATE (?:OR REPLACE )?(?:TRUSTED )?(?:PROCEDURAL )?LANGUAGE',
  'COMMENT |SECURITY LABEL |SET session_replication_role',
);
/** The settings that a load never takes over. People set the first to stop the writes before they dump. */
const NEVER_SET = /^"?(?:default_transaction_read_only|role|session_authorization)"?$/i;

const HARMLESS = 'These hold no data and could not be created, so they were left out';
const UNFILLED = 'These materialized views are empty, because their queries fail';
const UNCHECKED = 'Some rows fail these checks, which are now NOT VALID and hold only for new rows';

/**
 * Runs a dump in a new database, as its owner. Every load of Idunn goes through here. Throws if a statement fails that
 * the data needs, and then leaves a part of the dump in the database.
 */
export async function fillDatabase(dump: Dump, to: NewDatabase): Promise<Outcome<Filled>> {
  const losses = new Losses();
  const grantees = await applySettings(dump.outline, to, losses);
  // Only a new session gets the settings that were just applied.
  using session = await openByteSession(to.loader, to.signal);
  await session.run(SESSION_SETTINGS);

  const load = new Load(session, to, grantees, losses);
  let database: string | null = null;
  for await (const statement of dump.statements()) {
    database = connectsTo(statement.text) ?? database;
    // Run only the chosen database's statements, and each SET before the first `\connect`, where the encoding is set.
    const isChosen = database === dump.outline.name || (database === null && statement.text.startsWith('SET '));
    const outcome = isChosen ? await load.take(statement, dump.outline) : null;
    if (outcome?.ok === false) return outcome;
  }

  const denied = await load.finish();
  if (grantees.isImport && dump.outline.objectOwners.size > 1)
    for (const role of dump.outline.objectOwners) losses.add(`What these roles owned now belongs to ${to.owner}`, role);
  for (const role of grantees.absent)
    losses.add('This server lacks these roles, so their privileges and policies were left out', role);
  return ok({ warnings: losses.warnings(), denied });
}

/**
 * Gives the new database the dump's settings. In an import, the old owner's role settings applied to the program, so
 * they become settings of the database.
 */
async function applySettings(outline: Outline, to: NewDatabase, losses: Losses): Promise<Grantees> {
  using session = await openByteSession(to.loader, to.signal);
  const grantees = new Grantees(outline, to.owner, await session.ask('SELECT rolname FROM pg_roles'));
  // In a search path, `$user` meant the schema with the old owner's name.
  const ownerSchema = grantees.isImport ? outline.schemas.find((name) => grantees.isOwner(name)) : undefined;
  const defaultSettings =
    ownerSchema === undefined ? [] : [{ role: null, name: 'search_path', value: "'$user', public" }];
  for (const { role, name, value: dumpedValue } of [...defaultSettings, ...outline.settings]) {
    const value =
      ownerSchema && name === 'search_path'
        ? dumpedValue.replace(/(['"])\$user\1/, () => identifier(ownerSchema))
        : dumpedValue;
    if (role !== null && !grantees.isImport) continue;
    const noteLeftOut = (): void =>
      losses.add('These settings were left out', `${unquoted(name)}${role ? ` of ${role}` : ''}`);
    if (NEVER_SET.test(name) || (role !== null && !grantees.isOwner(role))) noteLeftOut();
    else
      await session
        .run(`ALTER DATABASE ${identifier(to.database)} SET ${name} TO ${value}`)
        .catch(ifAnswered(noteLeftOut));
  }
  return grantees;
}

const causeOf = (error: unknown): string => messageOf(error).replace(/^PostgreSQL at \S+: /, '');

class Load {
  readonly #session: ByteSession;
  readonly #to: NewDatabase;
  readonly #grantees: Grantees;
  readonly #losses: Losses;
  readonly #rights: Rights;
  readonly #deniedRows: { readonly text: string; readonly rows: readonly string[] }[] = [];
  #checks: readonly LateCheck[] | null = null;
  #hasLeftOut = false;

  constructor(session: ByteSession, to: NewDatabase, grantees: Grantees, losses: Losses) {
    this.#session = session;
    this.#to = to;
    this.#grantees = grantees;
    this.#losses = losses;
    this.#rights = new Rights(session, to, grantees, losses);
  }

  async take(statement: Statement, { name }: Outline): Promise<Outcome<unknown> | null> {
    const { text, entry, rows } = statement;
    // What `pg_dump --clean` puts before its first entry would drop what does not exist yet.
    const isCleaning = entry === '' && CLEANING.test(text);
    if (isCleaning || SKIPPED.test(text) || this.#to.keeps?.(readable(entry ?? '')) === false) return null;
    if (EXTENSION.test(text)) return this.#addExtension(statement);
    if (rows !== undefined || entry?.startsWith('TABLE DATA ')) this.#checks ??= await liftChecks(this.#session);
    if (entry?.startsWith('ROW SECURITY ')) await this.#addChecks();
    if (this.#rights.defer(text, name)) return null;
    if (/^(?:CREATE|ALTER)\s+SUBSCRIPTION|^GRANT\s/i.test(text)) this.#leaveOut(statement);
    else if (/^(?:COMMIT|END)\b/i.test(text)) await this.#session.run(COMMIT);
    else if (rows !== undefined) await this.#copy(text, rows);
    else await this.#run(statement);
    return null;
  }

  async finish(): Promise<Filled['denied']> {
    await this.#session.run(COMMIT);
    await this.#addChecks();
    // A statistic that cannot be computed costs only speed.
    await this.#session.run('ANALYZE').catch(ifAnswered(() => this.#runAsProgram('ANALYZE').catch(() => {})));
    const { isDenied, statements } = await this.#rights.apply(this.#hasLeftOut);
    return isDenied || this.#deniedRows.length > 0
      ? [...this.#deniedRows, ...statements.map((text) => ({ text }))]
      : [];
  }

  async #run(statement: Statement): Promise<void> {
    const text = /^CREATE POLICY/i.test(statement.text) ? this.#grantees.translate(statement.text) : statement.text;
    if (text === null) return;

    const retry = async (firstError: SqlError): Promise<void> => {
      if (!hasSqlState(firstError, NO_PRIVILEGE, ...UNDEFINED)) throw firstError;
      await this.#runAsProgram(text).catch((retryError: unknown) => {
        // 25P02 only says that the first error has aborted the transaction, so the first error is reported.
        throw hasSqlState(retryError, '25P02') ? firstError : retryError;
      });
    };

    const giveUp = (error: SqlError): void => {
      const isDenied = hasSqlState(error, NO_PRIVILEGE);
      // The template may have brought this schema (42P06), or an extension with its sequences, so nothing is lost.
      if (hasSqlState(error, '42P06') || (isDenied && /^COMMENT ON SCHEMA |^SELECT pg_catalog.setval/.test(text)))
        return;
      if (text.startsWith('REFRESH '))
        return this.#losses.add(UNFILLED, text.replace('REFRESH MATERIALIZED VIEW ', ''));
      // The statement may refer to an object that was left out earlier.
      const isOrphan = this.#hasLeftOut && hasSqlState(error, ...UNDEFINED);
      if (isOrphan && /^(?:COMMENT|ALTER (?:EVENT|PUBLICATION|FOREIGN)) /.test(text)) return;
      const holdsNothing = /^CREATE (?:OR REPLACE )?(?:FUNCTION|VIEW) /.test(text) && (isDenied || isOrphan);
      if (!holdsNothing && !DISPENSABLE.test(text))
        throw new Error(`${describeStatement(statement, readable)}: ${causeOf(error)}`);
      this.#leaveOut(statement, text.startsWith('COMMENT ') ? HARMLESS : MARKS.objectsNotLoaded);
    };
    await this.#session.run(text).catch(ifAnswered(retry)).catch(ifAnswered(giveUp));
  }

  #runAsProgram(text: string): Promise<void> {
    return runAsProgram(this.#session, text);
  }

  #leaveOut(statement: Statement, heading: string = MARKS.objectsNotLoaded): void {
    this.#hasLeftOut = true;
    this.#losses.add(heading, describeStatement(statement));
  }

  /**
   * Loads a table's rows. It uses the wide search path from the start, because checks and generated columns run during
   * a COPY, and a COPY cannot be tried twice.
   */
  async #copy(text: string, rows: AsyncIterable<string>): Promise<void> {
    await this.#session.run(`${WIDE_PATH}; ${text}`, rows).catch(
      ifAnswered(async (error) => {
        const table = new RegExp(String.raw`^COPY\s+(${NAME}(?:\.${NAME})?)`, 'i').exec(text)?.[1] ?? '';
        const extensionTableQuery = `SELECT 1 FROM pg_depend WHERE deptype = 'e' AND classid = 'pg_class'::regclass
          AND objid = to_regclass($name$${table}$name$) AND NOT has_table_privilege(objid, 'INSERT')`;
        if (!hasSqlState(error, NO_PRIVILEGE) || (await this.#session.ask(extensionTableQuery)).length === 0)
          throw new Error(`the rows of ${readable(table)}: ${causeOf(error)}`);
        // The dump has only the rows that were added to the extension's own, and mostly none.
        const added: string[] = [];
        for await (const piece of rows) added.push(piece);
        if (added.length === 0) return;
        this.#deniedRows.push({ text, rows: added });
        this.#losses.add(MARKS.rowsNotLoaded, table);
      }),
    );
  }

  async #addChecks(): Promise<void> {
    for (const { name, add, comment } of this.#checks ?? []) {
      const addUnchecked = async (): Promise<void> => {
        await this.#runAsProgram(`${add} NOT VALID`);
        this.#losses.add(UNCHECKED, name);
      };
      // `runAsProgram` alters every function, so it is only the second try.
      await this.#session
        .run(`${WIDE_PATH}; ${add}`)
        .catch(ifAnswered(() => this.#runAsProgram(add)))
        .catch(ifAnswered(addUnchecked));
      await this.#session.run(comment);
    }
    this.#checks = [];
  }

  async #addExtension(statement: Statement): Promise<Outcome<unknown>> {
    const [name = '', schema] = (EXTENSION.exec(statement.text) ?? [])
      .slice(1)
      .map((one) => one && readable(unquoted(one)));
    const create = `CREATE EXTENSION IF NOT EXISTS ${identifier(name)} ${schema ? `SCHEMA ${identifier(schema)}` : ''}`;
    const { admin } = this.#to;
    const failure = await this.#session
      .run(statement.text.replace(/EXTENSION\s+(?!IF\s)/i, '$&IF NOT EXISTS '))
      .catch((error: unknown) => (admin ? inSession(admin, (one) => one.query(create)) : Promise.reject(error)))
      .then(() => null, causeOf);
    if (failure !== null && name !== OPTIONAL) return refused(withoutExtension(name, failure));
    if (failure !== null) this.#leaveOut(statement, HARMLESS);
    return ok(null);
  }
}

/**
 * Names a statement for a message. The name is only its heading or first words: the rest may hold rows or a password.
 */
const describeStatement = ({ entry, text }: Statement, shown = (bytes: string): string => bytes): string =>
  shown(entry ? entry.replace(' - ', ' ').trim() : (/^(?:[^\s'(]+\s*){1,4}/.exec(text)?.[0].trim() ?? ''));
