import { IDEMPOTENT } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { KeptBody } from './kept-body.ts';
import type { BackendFailure } from './sides.ts';
import type { Upstream } from './upstream.ts';

interface Sent {
  readonly head: RequestHead;
  readonly body: KeptBody;
  readonly triedFresh: boolean;
  /** Another member is there. A request moves only once, so that one which kills its member does not kill them all. */
  readonly mayMove: boolean;
}

/** `again`: as a new request. `fresh`: on a new connection. `elsewhere`: to another member. */
type Recourse = 'again' | 'fresh' | 'elsewhere' | 'none' | 'request-home-lost' | 'request-home-unreachable';

/** What becomes of a request that got no answer. One that may have had its effect goes again only if idempotent. */
export function recourse(failure: BackendFailure, member: Upstream | null, sent: Sent): Recourse {
  const isAbsent = member !== null && member.absence !== null;
  // Another router may have carried out whatever reached it, so only what never left is sent elsewhere.
  if (member?.identity === null) {
    if (failure !== 'unreachable') return 'request-home-lost';
    return isAbsent && sent.body.replayable ? 'again' : 'request-home-unreachable';
  }
  if (!sent.body.replayable) return 'none';
  const isIdempotent = IDEMPOTENT.has(sent.head.method);
  // The service may have closed an idle connection just as the request was put on it (RFC 9112, 9.3.1).
  const isSafe = failure === 'unprocessed' || (failure === 'stale' && isIdempotent);
  if (isAbsent && (isSafe || failure === 'unreachable')) return 'again';
  if (isSafe && !sent.triedFresh) return 'fresh';
  return sent.mayMove && (failure === 'unreachable' || (failure !== 'malformed' && isIdempotent))
    ? 'elsewhere'
    : 'none';
}
