import { randomUUID } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isLoopback } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isInAddedServer } from '../server/marker.ts';
import type { StateDatabase } from './access.ts';
import { identifier, inSession, SqlError } from './connection.ts';
import { lockOut } from './fence.ts';
import { roleOf } from './names.ts';
import type { Session } from './port.ts';
import { createRole, type LoginRole, roleUrl } from './roles.ts';
import { describe, readRow, refusalOf, underRow } from './row.ts';
import { ANSWER_LIMIT_MS } from './shared-sessions.ts';
import { addressOf, formatUrl } from './url.ts';

const OLDEST_VERSION = 14;

interface ServerFacts {
  readonly version: number;
  readonly role: string;
  readonly database: string;
  readonly isReadOnly: boolean;
  readonly lacks: string;
  readonly mayKeepTables: boolean;
  readonly hasDatabase: boolean;
  /** Whether the owner's role can log in; `null` if there is no such role. */
  readonly ownerCanLogIn: boolean | null;
}

const FACTS = `
  SELECT current_setting('server_version_num')::int / 10000 AS version, rolname AS role, current_database() AS database,
    current_setting('transaction_read_only')::boolean AS "isReadOnly",
    CASE WHEN rolsuper THEN '' ELSE concat_ws(' ', CASE WHEN NOT rolcreaterole THEN 'CREATEROLE' END,
      CASE WHEN NOT rolcreatedb THEN 'CREATEDB' END, CASE WHEN NOT rolinherit THEN 'INHERIT' END) END AS lacks,
    coalesce(has_schema_privilege(to_regnamespace('idunn'), 'CREATE'),
      has_database_privilege(current_database(), 'CREATE')) AS "mayKeepTables",
    EXISTS (SELECT FROM pg_database WHERE datname = $1) AS "hasDatabase",
    (SELECT rolcanlogin FROM pg_roles WHERE rolname = $1) AS "ownerCanLogIn"
  FROM pg_roles WHERE rolname = current_user`;

/** Refuses a server on which Idunn could not fence this state, or whose database is not Idunn's. Changes nothing. */
export async function checkServer(db: StateDatabase): Promise<Outcome<'fit'>> {
  const [facts] = await db.session.query<ServerFacts>(FACTS, [db.name]);
  if (facts === undefined) throw new Error('a session has a role');
  const unfit = (why: string, remedy: string): Outcome<never> =>
    refused(refusal('postgres-unfit', `PostgreSQL at ${addressOf(db.admin)}: ${why}.`, { remedy }));
  const { version, role, database, lacks } = facts;
  const secret = `the secret ${db.store.secret.name}`;
  const rename = 'set another id in [state] of the binding, which names the new database';
  if (db.store.inRegion && !isInAddedServer(db.store) && (await isOwnMachine(db))) {
    const remedy =
      `Put an address that every machine of the region reaches into ${secret}. ` +
      'Or take [region] out of the binding, so that the service stays with its server.';
    return unfit('on another machine of the region, that address means another server', remedy);
  }
  if (version < OLDEST_VERSION)
    return unfit(`version ${version} is too old`, `Use version ${OLDEST_VERSION} or newer.`);
  if (facts.isReadOnly) return unfit('it is a standby, or read-only', `Put the URL of the primary into ${secret}.`);
  if (await sharesSessions(db)) {
    const remedy =
      `Put the server's direct URL into ${secret}. ` +
      'To keep the pooler for the program, add pooler = "HOST:PORT" to state.postgres in the binding.';
    return unfit('it is a pooler in transaction mode, and Idunn needs sessions of its own', remedy);
  }
  if (database === db.name) {
    const remedy = `End the URL with another database, such as /postgres. Or ${rename}.`;
    return unfit(`${secret} names the database ${database}, which Idunn would create for the program`, remedy);
  }
  if (`${db.name}_`.startsWith('pg_'))
    return unfit(`it reserves names that begin with pg_, as the roles of ${db.name} would`, `To go on, ${rename}.`);
  if (lacks !== '')
    return unfit(`the role ${role} lacks ${lacks}`, `As a superuser, run ALTER ROLE ${identifier(role)} ${lacks}.`);
  if (!facts.mayKeepTables) {
    return unfit(
      `the role ${role} may not keep a schema idunn in ${database}`,
      `End the URL in ${secret} with a database that ${role} owns.`,
    );
  }
  if ((facts.hasDatabase || facts.ownerCanLogIn !== null) && (await readRow(db)) === null) {
    const what = facts.hasDatabase ? describe(db) : `role ${db.name} at ${addressOf(db.admin)}`;
    const remedy = `Rename it, or ${rename}. To move data, run pg_dump -Fc and idunn restore SERVICE --from FILE.`;
    return refused(
      refusal('foreign-claim', `The ${what} already exists, and this fleet did not create it.`, { remedy }),
    );
  }
  // The owner of all objects must not be able to log in (P4).
  if (!facts.ownerCanLogIn) return ok('fit');
  return unfit(
    `the role ${db.name} can log in, and no fence would stop it`,
    `Run ALTER ROLE ${identifier(db.name)} NOLOGIN.`,
  );
}

/** Whether the server's address is a socket, or one that every machine takes for itself. */
async function isOwnMachine({ admin: { host = '' } }: StateDatabase): Promise<boolean> {
  if (host.startsWith('/')) return true;
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.some(({ address }) => isLoopback(address) || ['0.0.0.0', '::'].includes(address));
}

/**
 * Detects a pooler that shares sessions. A pooler gives a statement either the session that was used last, or the next
 * one in turn. The process id of the login proves nothing, because harmless proxies replace it too.
 */
function sharesSessions({ admin, session }: StateDatabase): Promise<boolean> {
  const pidOf = async (one: Session): Promise<number | undefined> =>
    (await one.query<{ pid: number }>('SELECT pg_backend_pid() AS pid'))[0]?.pid;
  const compare = async (second: Session): Promise<boolean> => {
    const pid = await pidOf(second);
    return pid !== (await pidOf(second)) || pid === (await pidOf(session));
  };
  return inSession(formatUrl(admin), compare, { answerLimitMs: ANSWER_LIMIT_MS });
}

/** Logs in as a program would. Behind a pooler with a fixed user, a locked role would go on writing. */
export async function tryLogin(db: StateDatabase): Promise<Outcome<'fit'>> {
  const role: LoginRole = { name: roleOf(db.state, randomUUID()), kind: 'trial' };
  const verdict = await underRow(db, await createRole(db, role));
  if (verdict !== 'done') return refusalOf(db, verdict);
  const why = await whyLoginUnfit(db, role);
  // No wait: the next fence confirms that the trial's session has ended.
  await lockOut(db, role, 0);
  return why === null ? ok('fit') : refused(refusal('postgres-login-unfit', why));
}

async function whyLoginUnfit(db: StateDatabase, { name }: LoginRole): Promise<string | null> {
  const { pooler } = db.store;
  const text = "SELECT concat(session_user, ' as ', current_user, ' in ', current_database()) AS who";
  try {
    const limit = { answerLimitMs: ANSWER_LIMIT_MS };
    const [found] = await inSession(
      roleUrl(db, name, pooler),
      (session) => session.query<{ who: string }>(text),
      limit,
    );
    const expected = `${name} as ${db.name} in ${db.name}`;
    if (found?.who === expected) return null;
    const address = pooler ?? addressOf(db.admin);
    return `A test login at ${address} became ${found?.who}, not ${expected}. So no fence would hold there.`;
  } catch (error) {
    if (error instanceof SqlError) return `A test role cannot log in to ${error.message}.`;
    throw error;
  }
}
