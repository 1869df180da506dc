import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { outputOf, type ProgramError } from '@idunn/kernel/programs';

/** If the account database does not respond within this time, the account is unknown, not absent (I10). */
const LOOKUP_TIMEOUT_MS = 5_000;
const LOGIN_TIMEOUT_MS = 500;
/** The exit code of `getent` for an unknown name. */
const NOT_FOUND = 2;

/** Looks up the user with exactly this name in the machine's account database. A numeric id matches no user. */
export const accountOf = (login: string): Promise<Evidence<{ readonly uid: number; readonly gid: number }>> =>
  lookUpEntry('passwd', login, ([, , uid = '', gid = '']) =>
    isNumber(uid) && isNumber(gid) ? { uid: Number(uid), gid: Number(gid) } : null,
  );

/** The group of exactly this name. */
export const groupOf = (name: string): Promise<Evidence<{ readonly gid: number }>> =>
  lookUpEntry('group', name, ([, , gid = '']) => (isNumber(gid) ? { gid: Number(gid) } : null));

/** The uid of a login. */
export async function uidOf(login: string): Promise<Evidence<number>> {
  const account = await accountOf(login);
  return account.kind === 'seen' ? seen(account.value.uid) : account;
}

/** Looks up the login name of a uid. It only labels the requester, so the timeout is short. */
export async function loginOf(uid: number): Promise<Evidence<string>> {
  try {
    const stdout = await outputOf('getent', ['passwd', String(uid)], { limitMs: LOGIN_TIMEOUT_MS });
    const [login = '', , entryUid] = stdout.split(':', 3);
    return entryUid === String(uid) ? seen(login) : unknown(`getent said: ${stdout.trim()}`);
  } catch (error) {
    return unknown((error as Error).message);
  }
}

const isNumber = (text: string): boolean => /^\d+$/.test(text);

async function lookUpEntry<T>(
  database: 'passwd' | 'group',
  name: string,
  read: (fields: readonly string[]) => T | null,
): Promise<Evidence<T>> {
  if (!/^[a-z_][a-z0-9_.-]{0,255}\$?$/i.test(name)) return unknown(`${name} is not a valid user or group name`);
  try {
    const stdout = await outputOf('getent', [database, name], { limitMs: LOOKUP_TIMEOUT_MS });
    const fields = stdout.split('\n', 1)[0]?.split(':') ?? [];
    const entry = fields[0] === name ? read(fields) : null;
    return entry === null ? unknown(`getent said: ${stdout.trim()}`) : seen(entry);
  } catch (error) {
    const { code, message } = error as ProgramError;
    return code === NOT_FOUND ? absent : unknown(message);
  }
}
