import { text } from 'node:stream/consumers';
import { messageOf, systemClock, systemTimers } from '@idunn/kernel';
import type { CertificateOrder, OrderAnswer, OrderFault } from './model.ts';
import { obtain } from './order.ts';
import { OrderError } from './problems.ts';
import { NotStored } from './store.ts';

// Places one order in a separate process, so that the ACME library is never loaded into the daemon.

const WATCH_MS = 100;
const asked = JSON.parse(await text(process.stdin)) as CertificateOrder & { readonly daemon: number };

/** Exits when the daemon dies, because the next daemon resumes the order and must be the only one working on it. */
function endWithDaemon(): void {
  if (process.ppid !== asked.daemon) process.exit(1);
  systemTimers.after(WATCH_MS, endWithDaemon);
}

function faultOf(error: unknown): OrderFault {
  if (error instanceof OrderError) return error.fault;
  if (error instanceof NotStored) {
    return { code: 'certificate-not-stored', reason: `${error.message}.`, notBeforeMs: null };
  }
  // If all of a host's addresses fail, the error has no message. Also strip Node's advice on root CAs, which does not
  // apply to this program.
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
