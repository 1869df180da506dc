import { statSync } from 'node:fs';
import type { Evidence } from '@idunn/kernel';
import { accountOf } from '@idunn/release';

/** Whom steps run as, by number. */
export interface StepUser {
  readonly uid: number;
  readonly gid: number;
}

/** The account that an operator can make for steps. */
const ACCOUNT = 'idunn-steps';
/** Without it: a number that distributions give to nobody, so not the one that reads repositories either. */
const NOBODY_ELSE: StepUser = { uid: 65_533, gid: 65_533 };

/** A look-up starts a program, so it is kept until the machine's accounts change. */
let last: { readonly changedMs: number; readonly found: Evidence<StepUser> } | null = null;

/** I11: what a repository asks for never runs as root. `null`: Idunn's own user, which is not root. */
export async function stepUser(): Promise<StepUser | null> {
  if (process.geteuid?.() !== 0) return null;
  const changedMs = statSync('/etc/passwd', { throwIfNoEntry: false })?.ctimeMs ?? 0;
  if (last?.changedMs !== changedMs || last.found.kind === 'unknown')
    last = { changedMs, found: await accountOf(ACCOUNT) };
  const { found } = last;
  return found.kind === 'seen' && found.value.uid !== 0 && found.value.gid !== 0 ? found.value : NOBODY_ELSE;
}
