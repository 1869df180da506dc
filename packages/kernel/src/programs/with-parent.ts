import { existsSync } from 'node:fs';

const SETPRIV = '/usr/bin/setpriv';

/** A command that Linux kills when this process dies. On a machine without `setpriv`, it stays as it is. */
export const endingWithParent = (program: string, args: readonly string[]): [string, readonly string[]] =>
  existsSync(SETPRIV) ? [SETPRIV, ['--pdeathsig=KILL', '--', program, ...args]] : [program, args];
