import { type AnswerHead, isEventStream } from '../http/answer-head.ts';
import { IDEMPOTENT } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { KeptBody } from './kept-body.ts';
import type { BackendFailure } from './sides.ts';
import type { Upstream } from './upstream.ts';

interface Sent {
  readonly head: RequestHead;
  readonly body: KeptBody;
  readonly triedFresh: boolean;
  /**
   * Another member is available. A request moves only once, so that a request that kills its member cannot kill them
   * all.
   */
  readonly mayMove: boolean;
}

/**
 * How to resend a request. `again` dispatches it as if it were new, `fresh` uses a new connection, and `elsewhere` uses
 * another member. With `none`, the caller handles the failure. The other two values are refusal codes.
 */
type Recourse = 'again' | 'fresh' | 'elsewhere' | 'none' | 'request-home-lost' | 'request-home-unreachable';

/**
 * Decides what to do with a request that got no response. One that may have taken effect is resent only if it is
 * idempotent.
 */
export function recourse(failure: BackendFailure, member: Upstream | null, sent: Sent): Recourse {
  const isAbsent = member !== null && member.absence !== null;
  // Another router may have executed whatever reached it, so only a request that was never sent is retried.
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

  // Another member may get a request that was never delivered, or an idempotent one whose answer was not malformed.
  return sent.mayMove && (failure === 'unreachable' || (failure !== 'malformed' && isIdempotent))
    ? 'elsewhere'
    : 'none';
}

/**
 * Whether the client will reconnect if this response ends. A browser reopens an event stream that it requested by GET.
 * It does not repeat a POST that is answered with events, such as a chat's reply.
 */
export const reconnects = ({ method }: RequestHead, answer: AnswerHead | null): boolean =>
  method === 'GET' && answer !== null && isEventStream(answer);
