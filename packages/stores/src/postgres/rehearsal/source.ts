import type { StateContract } from '@idunn/config';
import { type Clock, type Outcome, ok, type Timers } from '@idunn/kernel';
import { inSession, lacksTls } from '../connection.ts';
import { databaseOf } from '../names.ts';
import type { PostgresServers, Session } from '../port.ts';
import { findPrograms, type Programs } from '../programs.ts';
import { encodingOption } from '../provision.ts';
import { parseUrl } from '../url.ts';
import { type DatabaseContents, NO_CONTENTS, type ServerSurvey, surveyContents, surveyServer } from './survey.ts';
import type { TemporaryServers } from './temporary-server.ts';

/** A read of the live catalog waits behind an exclusive lock on any table, so it needs a limit. */
export const LIVE_SESSION = { answerLimitMs: 30_000 } as const;

/** What copying and migrating a PostgreSQL database need. */
export interface DatabaseDeps {
  readonly servers: PostgresServers;
  readonly temporary: TemporaryServers;
  /** The `PATH` on which to look for PostgreSQL's programs. */
  readonly path: string | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A live database that is about to be copied. */
export interface SourceDatabase extends ServerSurvey, DatabaseContents {
  readonly database: string;
  /** Idunn's own URLs: of this database, and of the one that has Idunn's tables. */
  readonly url: string;
  readonly adminUrl: string;
  readonly programs: Programs;
  readonly isolated?: true | undefined;
}

/** Refuses an unfit server, also before the database exists. Throws if a query fails. */
export async function sourceOf(
  { servers, path }: DatabaseDeps,
  state: StateContract,
  options?: { readonly triesLogin: boolean },
): Promise<Outcome<SourceDatabase>> {
  const fit = await servers.check(state, options);
  if (!fit.ok) return fit;
  const database = databaseOf(state);
  const admin = await servers.adminUrl(state);
  if (!admin.ok) return admin;
  const url = await servers.adminUrl(state, database);
  if (!url.ok) return url;
  const server = await inSession(admin.value, (session) => surveyServer(session, database), LIVE_SESSION);
  const programs = await findPrograms(server.major, 'server', path, state);
  if (!programs.ok) return programs;
  const contents = server.exists
    ? await inSession(url.value, surveyContents, LIVE_SESSION)
    : await firstContents(servers, state);
  const isPlain = state.postgres?.pooler === undefined && (await lacksTls(parseUrl(admin.value) ?? {}));
  const serverSettings = { ...server.serverSettings, ...(isPlain && { ssl: 'off' }) };
  return ok({
    ...server,
    ...contents,
    serverSettings,
    database,
    url: url.value,
    adminUrl: admin.value,
    programs: programs.value,
    isolated: state.isolated,
  });
}

/**
 * What the database will hold once it is created. A new database gets the extensions of `template1`, unless `provision`
 * takes another template for the encoding.
 */
async function firstContents(servers: PostgresServers, state: StateContract): Promise<DatabaseContents> {
  const url = await servers.adminUrl(state, 'template1');
  const survey = async (session: Session): Promise<DatabaseContents['extensions']> =>
    (await encodingOption(session)) === '' ? (await surveyContents(session)).extensions : [];
  // Some hosted servers let nobody into their template.
  const found = url.ok ? await inSession(url.value, survey, LIVE_SESSION).catch(() => []) : [];
  return { ...NO_CONTENTS, extensions: found.map((one) => ({ ...one, isOwners: false })) };
}
