import { writeSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { isErrno, messageOf } from '@idunn/kernel';
import { isSqliteError } from './copy-database.ts';
import type { CopyAnswer, CopyOrders } from './copy-orders.ts';
import { copyState } from './copy-state.ts';
import { copyForTrial } from './trial/copy-for-trial.ts';

/**
 * Copies a state in a separate process. POSIX releases a process's locks when it closes any descriptor of the file, so
 * the daemon must not open a live database for copying.
 */
const orders = JSON.parse(await text(process.stdin)) as CopyOrders;
if (typeof orders.as === 'object') {
  // Switch user here instead of with `setpriv`, because that user may be unable to read Idunn's installation.
  const { uid, gid, stateGid } = orders.as;
  process.setgroups?.(stateGid === null ? [] : [stateGid]);
  process.setgid?.(gid);
  process.setuid?.(uid);
}
const copying = orders.trial === undefined ? copyState(orders) : copyForTrial(orders, orders.trial);
const answer: CopyAnswer = await copying.catch((error: unknown) => ({
  kind: isErrno(error, 'EACCES') || isSqliteError(error, 'readonly', 'cantopen') ? 'denied' : 'failed',
  because: messageOf(error),
}));
writeSync(1, `${JSON.stringify(answer)}\n`);
// Closing the last connection would checkpoint the database and remove its log. Being killed only releases the locks
// (I7).
process.kill(process.pid, 'SIGKILL');
