import { text } from 'node:stream/consumers';
import { systemClock, systemTimers } from '@idunn/kernel';
import { messageOf } from '../../system/errors.ts';
import type { CertificateOrder, OrderAnswer, OrderFault } from './model.ts';
import { obtain } from './order.ts';
import { OrderError } from './problems.ts';
import { NotStored } from './store.ts';

// Places one order in a process of its own, so that the ACME library never takes the daemon's memory.

const WATCH_MS = 100;
const asked = JSON.parse(await text(process.stdin)) as CertificateOrder & { readonly daemon: number };

/** The next daemon resumes the order, and must be the only one at it. */
function endWithDaemon(): void {
  if (process.ppid !== asked.daemon) process.exit(1);
  systemTimers.after(WATCH_MS, endWithDaemon);
}

function faultOf(error: unknown): OrderFault {
  if (error instanceof OrderError) return error.fault;
  if (error instanceof NotStored) {
    return { code: 'certificate-not-stored', reason: `${error.message}.`, notBeforeMs: null };
  }
  // A host whose addresses all fail gives an error without a message. Node's advice on trust is not for this program.
  const because = messageOf(error).replace(/; if the root CA .*/, '') || (error as NodeJS.ErrnoException).code;
  const reason = `The request to ${asked.authority.directory} failed: ${because}.`;
  return { code: 'certificate-authority-unreachable', reason, notBeforeMs: null };
}

endWithDaemon();
const answer = await obtain(asked, systemClock(), systemTimers).then(
  (): OrderAnswer => ({ kind: 'issued' }),
  (error: unknown): OrderAnswer => ({ kind: 'fault', ...faultOf(error) }),
);
process.stdout.write(`${JSON.stringify(answer)}\n`, () => process.exit(0));
