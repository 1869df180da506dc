import type { UndoOutlook } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, pause, type Timers } from '@idunn/kernel';
import { noRoom } from '../../server/room.ts';
import type { DatabaseFingerprint } from '../../store/fingerprint.ts';
import { hasSqlState, identifier, inSession, orRefusal } from '../connection.ts';
import { lostByDump } from '../dump-losses.ts';
import { whyExtensionLost } from '../extensions.ts';
import { databaseOf } from '../names.ts';
import type { PostgresServers, Session } from '../port.ts';
import { majorOf } from '../programs.ts';
import { copySettings, createLike, dropSide, dropSides, sideDatabaseOf, signalSessions } from '../side-databases.ts';
import { fingerprintDatabase } from './fingerprint.ts';
import { surveyUndo } from './outlook.ts';

/** From this size on, two checkpoints cost less than writing the clone to the WAL as well. */
const FILE_COPY_BYTES = 64 * 1024 * 1024;
/** A rough cost of the clone and the fingerprint. */
const COST = { fixedMs: 200, bytesPerMs: 150_000 } as const;
const SIGNAL_AGAIN_MS = 200;
const DISK_FULL = '53100';
const SURVEY_LIMIT = { answerLimitMs: 30_000 } as const;
const COPY_LIMIT = { answerLimitMs: 3_600_000 } as const;

/**
 * The way back from a migration of one database. A clone from inside the pause is exact, and a rename brings it back.
 * Without one, the undo loads the backup's dump. `DatabaseRestore` does either.
 */
export class DatabaseUndo {
  readonly #servers: PostgresServers;
  readonly #state: StateContract;
  readonly #timers: Timers;

  constructor(deps: { readonly servers: PostgresServers; readonly timers: Timers }, state: StateContract) {
    this.#servers = deps.servers;
    this.#state = state;
    this.#timers = deps.timers;
  }

  /** Finds what would block an undo now, what it would lose, and how long `prepare` will take. It changes nothing. */
  outlook(): Promise<Outcome<UndoOutlook & { readonly prepareMs: number }>> {
    return this.#inDatabase(SURVEY_LIMIT, async (session) => {
      const survey = await surveyUndo(session, this.#state, this.#timers);
      const { obstacles, losses, unchecked } = survey.mayClone ? survey : await this.#byDump(session, survey);
      const prepareMs = Math.ceil(COST.fixedMs + survey.bytes / COST.bytesPerMs);
      return { obstacles, losses, ...(unchecked && { unchecked }), prepareMs };
    });
  }

  /** Clones the database, while every role is locked out. Returns what would block an undo, and what it would lose. */
  async prepare(grant: string): Promise<Outcome<UndoOutlook>> {
    const survey = await this.#inDatabase(SURVEY_LIMIT, (session) => surveyUndo(session, this.#state, this.#timers));
    const url = survey.ok ? await this.#servers.adminUrl(this.#state) : survey;
    if (!url.ok) return url;
    if (!survey.ok) return survey;

    const { mayClone, bytes, ...outlook } = survey.value;
    const makeSideDatabase = (side: 'undo' | 'settings'): Promise<void> =>
      inSession(url.value, (session) => this.#keep(session, url.value, { side, grant, bytes }), COPY_LIMIT);
    // `failure` is `null` if the clone was made, `undefined` if none was tried, and otherwise the error.
    const failure = mayClone
      ? await makeSideDatabase('undo').then(
          () => null,
          (error: unknown) => error,
        )
      : undefined;
    if (failure === null) return ok(outlook);

    const obstacles = hasSqlState(failure, DISK_FULL) ? [noRoom(`${messageOf(failure)}.`)] : outlook.obstacles;
    // A dump cannot bring back the database's own settings and privileges, which the migration may change too.
    if (!obstacles.some(({ code }) => code === 'backup-no-space')) await makeSideDatabase('settings').catch(() => {});
    return this.#inDatabase(SURVEY_LIMIT, (session) => this.#byDump(session, { ...outlook, obstacles }));
  }

  /** Takes the database's fingerprint, which is valid only while no role can write. */
  fingerprint(): Promise<Outcome<DatabaseFingerprint>> {
    return this.#inDatabase(COPY_LIMIT, (session) => fingerprintDatabase(session, databaseOf(this.#state)));
  }

  /** Drops what `prepare` made for a grant, or for every grant. */
  async discard(grant?: string): Promise<Outcome<unknown>> {
    const state = this.#state;
    const url = await this.#servers.adminUrl(state);
    const drop = async (session: Session): Promise<void> => {
      if (grant === undefined) return dropSides(session, state, ['undo', 'settings']);
      for (const side of ['undo', 'settings'] as const) await dropSide(session, sideDatabaseOf(state, side, grant));
    };
    return url.ok ? orRefusal(() => inSession(url.value, drop, COPY_LIMIT).then(ok)) : url;
  }

  /** Makes the side database for an undo. It gets its name last, so one that a crash left unfinished is never used. */
  async #keep(
    session: Session,
    url: string,
    { side, grant, bytes }: { readonly side: 'undo' | 'settings'; readonly grant: string; readonly bytes: number },
  ): Promise<void> {
    const state = this.#state;
    await dropSides(session, state, ['undo', 'settings', 'incoming']);
    const draft = sideDatabaseOf(state, 'incoming', `${grant} ${side}`);
    if (side === 'undo') await this.#clone(session, url, draft, bytes);
    else await createLike(session, state, draft, 'template0');
    await copySettings(session, databaseOf(state), draft);
    const name = sideDatabaseOf(state, side, grant);
    await session.query(`ALTER DATABASE ${identifier(draft)} RENAME TO ${identifier(name)}`);
  }

  async #clone(session: Session, url: string, name: string, bytes: number): Promise<void> {
    const liveName = databaseOf(this.#state);
    const strategy = bytes > FILE_COPY_BYTES && (await majorOf(session)) >= 15 ? 'STRATEGY FILE_COPY' : '';
    const quotedName = identifier(liveName);
    const options = `TEMPLATE ${quotedName} OWNER ${quotedName} ALLOW_CONNECTIONS false ${strategy}`;
    const done = new AbortController();
    // End the sessions a second time, because a pool reconnects at once. By then CREATE DATABASE holds new logins back,
    // and it waits five seconds for the existing sessions to end.
    const signalling = pause(this.#timers, SIGNAL_AGAIN_MS, done.signal)
      .then(() =>
        done.signal.aborted ? null : inSession(url, (other) => signalSessions(other, liveName), SURVEY_LIMIT),
      )
      .catch(() => {});
    try {
      await signalSessions(session, liveName);
      await session.query(`CREATE DATABASE ${identifier(name)} ${options}`);
    } finally {
      done.abort();
      await signalling;
    }
  }

  /** Adds the losses and obstacles of an undo that has no clone, and must load the dump. */
  async #byDump<Survey extends UndoOutlook>(session: Session, survey: Survey): Promise<Survey> {
    const extension = await whyExtensionLost(this.#servers, this.#state);
    const losses = [...new Set([...survey.losses, ...(await lostByDump(session))])];
    return { ...survey, losses, obstacles: [...survey.obstacles, ...(extension === null ? [] : [extension])] };
  }

  async #inDatabase<T>(
    limit: { readonly answerLimitMs: number },
    work: (session: Session) => Promise<T>,
  ): Promise<Outcome<T>> {
    const url = await this.#servers.adminUrl(this.#state, databaseOf(this.#state));
    return url.ok ? orRefusal(() => inSession(url.value, work, limit).then(ok)) : url;
  }
}
