import { statSync } from 'node:fs';
import type { Evidence } from '@idunn/kernel';
import { accountOf } from '@idunn/release';

/** The numeric user and group that steps run as. */
export interface StepUser {
  readonly uid: number;
  readonly gid: number;
}

/** The account that an operator can make for steps. */
const ACCOUNT = 'idunn-steps';
/**
 * The fallback without that account. Distributions leave this id unassigned, so it also differs from the Git reader's.
 */
const NOBODY_ELSE: StepUser = { uid: 65_533, gid: 65_533 };

/** A lookup spawns a program, so the result is cached until the machine's accounts change. */
let last: { readonly changedMs: number; readonly found: Evidence<StepUser> } | null = null;

/** I11: a repository's commands never run as root. Returns `null` if Idunn's own user is not root, and can be used. */
export async function stepUser(): Promise<StepUser | null> {
  if (process.geteuid?.() !== 0) return null;
  const changedMs = statSync('/etc/passwd', { throwIfNoEntry: false })?.ctimeMs ?? 0;
  if (last?.changedMs !== changedMs || last.found.kind === 'unknown')
    last = { changedMs, found: await accountOf(ACCOUNT) };
  const { found } = last;
  return found.kind === 'seen' && found.value.uid !== 0 && found.value.gid !== 0 ? found.value : NOBODY_ELSE;
}
