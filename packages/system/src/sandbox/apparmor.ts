import { readFileSync } from 'node:fs';
import { SETPRIV } from '../user/setpriv.ts';

const LOADED_PROFILES = '/sys/kernel/security/apparmor/profiles';
const OWN_PROFILE = '/proc/self/attr/apparmor/current';

/**
 * The command that starts bubblewrap.
 *
 * Since 25.04, Ubuntu lets ordinary users make a user namespace with bubblewrap. In return, the profile `unpriv_bwrap`
 * denies every capability to its children. That also hits root, which needs no user namespace, but must become the
 * app's user in the sandbox. So an unconfined root daemon asks AppArmor to keep that one process unconfined. The
 * profile stays in force for everybody else.
 */
export function outsideProfile(bubblewrap: string): readonly [string, ...string[]] {
  const isHit =
    process.getuid?.() === 0 &&
    textOf(OWN_PROFILE).trim() === 'unconfined' &&
    /^unpriv_bwrap /m.test(textOf(LOADED_PROFILES));
  return isHit ? [SETPRIV, '--apparmor-profile=unconfined', '--', bubblewrap] : [bubblewrap];
}

/** Without AppArmor these files are missing or unreadable. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
