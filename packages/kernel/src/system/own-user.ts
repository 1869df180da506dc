import { userInfo } from 'node:os';

/** The user that runs this process. A user without an account, which is common in containers, is named by its uid. */
export function ownUser(): { readonly name: string; readonly uid: number } {
  const uid = process.geteuid?.() ?? -1;
  try {
    return { name: userInfo().username, uid };
  } catch {
    return { name: `uid ${uid}`, uid };
  }
}
