import { isLoopback, type StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { MysqlAccess, MysqlDatabase } from './access.ts';
import { hasErrno } from './connection.ts';
import { type Likeness, likenessOf } from './copies.ts';
import { TRUST_CREATORS } from './faults.ts';
import { dropLogin, openLogin } from './logins.ts';
import { titleOf, versionOf } from './programs.ts';
import { checkUnused, readRow } from './row.ts';
import { placeOf, tlsModeOf } from './url.ts';

const ACCESS_DENIED = 1045;

/** Tries what every deployment needs of the server: to make a login with all privileges on a database, and use it. */
export async function checkFit(db: MysqlDatabase): Promise<Outcome<unknown>> {
  const version = await versionOf(db.session);
  const unused = version.ok && (await readRow(db)) === null ? await checkUnused(db) : version;
  if (!unused.ok) return unused;
  try {
    return ok(await openLogin(db, 'test', undefined, `${db.name}_test_none`));
  } catch (error) {
    if (!hasErrno(error, ACCESS_DENIED)) throw error;
    const remedy = "An anonymous account may hide it. As an administrator, run DROP USER ''@'localhost'.";
    return refused(refusal('mysql-unfit', `A new user cannot log in at ${placeOf(db.admin)}.`, { remedy }));
  } finally {
    await dropLogin(db, 'test').catch(() => {});
  }
}

export interface MysqlFinding {
  readonly verdict: 'good' | 'note' | 'bad';
  readonly detail: string;
  readonly remedy: string | null;
}

/** The lines of `idunn doctor` about a state's server. The first is about Idunn's login. */
export async function examineMysql(access: MysqlAccess, state: StateContract, path: string | undefined) {
  await access.refresh(state);
  const findings: MysqlFinding[] = [];
  const done = await access.inTurn(state, async (db) => {
    const fit = await checkFit(db);
    if (!fit.ok) return fit;
    const detail = `${db.admin.user} logs in at ${placeOf(db.admin)}, and may create users`;
    findings.push({ verdict: 'good', detail, remedy: null });
    const likeness = await likenessOf(db, path);
    return likeness.ok ? ok(findings.push(...findingsOf(db, likeness.value))) : likeness;
  });
  if (!done.ok) findings.push({ verdict: 'bad', detail: done.refusal.reason, remedy: done.refusal.remedy });
  return findings;
}

function* findingsOf(
  { admin, state }: MysqlDatabase,
  { version, server, settings, live }: Likeness,
): Iterable<MysqlFinding> {
  const detail = `it is ${titleOf(version)}; rehearsals use ${server.file}`;
  yield titleOf(server) === titleOf(version)
    ? { verdict: 'good', detail, remedy: null }
    : { verdict: 'note', detail: `${detail}, of ${titleOf(server)}`, remedy: `Install ${titleOf(version)} here too.` };
  if ('log_bin' in settings)
    yield { verdict: 'note', detail: 'the service cannot have triggers or functions', remedy: TRUST_CREATORS };
  const login = state.mysql?.secret;
  if (live?.zones === 'none' && login !== undefined && 'within' in login) {
    const remedy = `Run idunn up ${login.storedFor}. It loads them from the machine’s package tzdata.`;
    yield { verdict: 'note', detail: 'the server knows no time zones by name', remedy };
  }
  if (!isLoopback(admin.host) && !tlsModeOf(admin).startsWith('VERIFY')) {
    const remedy = 'Add ?ssl-mode=VERIFY_IDENTITY to its URL, and &ssl-ca=FILE if it has an authority of its own.';
    yield { verdict: 'note', detail: 'nothing verifies the server’s certificate', remedy };
  }
}
