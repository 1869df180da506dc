import type { EventAnswer, RefusalAnswer, TransactionAnswer } from '@idunn/schemas';
import { EventStreamParser } from './event-stream.ts';
import { pause } from './pause.ts';
import { open, readAnswer } from './request.ts';
import { type DaemonAddress, nameOfAddress, whyTunnelIsDown } from './tunnel.ts';

/** What a follower receives. A `snapshot` replaces everything that came before it. */
export type Followed =
  | { readonly kind: 'event'; readonly event: EventAnswer }
  | { readonly kind: 'snapshot'; readonly transaction: TransactionAnswer }
  /**
   * The daemon is not responding, or is refusing for now. The client retries after `retryMs`. Running transactions
   * continue.
   */
  | { readonly kind: 'lost'; readonly refusal: RefusalAnswer; readonly retryMs: number };

const FIRST_RETRY_MS = 50;
const LAST_RETRY_MS = 2_000;

export interface FollowRequest {
  readonly socket: DaemonAddress;
  /** Filters by one transaction or one target. With a transaction, its snapshot is sent first. */
  readonly transaction?: string;
  readonly target?: string;
  readonly signal: AbortSignal;
}

/**
 * Streams live events and survives a daemon crash. After a lost connection it reconnects with Last-Event-ID, and a
 * daemon that no longer has those events sends a snapshot. Any other response is reported as `lost` and retried. The
 * stream ends when `signal` aborts.
 */
export async function* follow(request: FollowRequest): AsyncGenerator<Followed> {
  let last: string | null = null;
  let retryMs = FIRST_RETRY_MS;
  while (!request.signal.aborted) {
    const path = eventsPath(request);
    let refusal = lostRefusal(request.socket);
    const opened = await open({
      socket: request.socket,
      method: 'GET',
      path,
      headers: { accept: 'text/event-stream', ...(last === null ? {} : { 'last-event-id': last }) },
      signal: request.signal,
    });
    if (!opened.ok) refusal = opened.refusal;
    else if (opened.value.statusCode === 200) {
      retryMs = FIRST_RETRY_MS;
      const parser = new EventStreamParser();
      opened.value.setEncoding('utf8');
      try {
        for await (const chunk of opened.value as AsyncIterable<string>) {
          for (const message of parser.push(chunk)) {
            last = message.id ?? last;
            yield read(message.event, message.data);
          }
        }
      } catch {
        // The connection broke. The loop reconnects from the last id.
      }
    } else {
      const answer = await readAnswer<never>({ socket: request.socket, path }, opened.value);
      if (!answer.ok) refusal = answer.refusal;
    }
    if (request.signal.aborted) return;
    yield { kind: 'lost', refusal: whyTunnelIsDown(request.socket) ?? refusal, retryMs };
    await pause(retryMs, request.signal);
    retryMs = Math.min(retryMs * 2, LAST_RETRY_MS);
  }
}

const eventsPath = ({ transaction, target }: FollowRequest): string => {
  const query = new URLSearchParams();
  if (transaction !== undefined) query.set('transaction', transaction);
  if (target !== undefined) query.set('target', target);
  return `/v1/events?${query.toString()}`;
};

const read = (event: string, data: string): Followed =>
  event === 'snapshot'
    ? { kind: 'snapshot', transaction: JSON.parse(data) as TransactionAnswer }
    : { kind: 'event', event: JSON.parse(data) as EventAnswer };

const lostRefusal = (socket: DaemonAddress): RefusalAnswer => ({
  code: 'daemon-unreachable',
  reason: `the daemon closed the connection on ${nameOfAddress(socket)}`,
  remedy: 'Run idunn daemon --detach.',
});
