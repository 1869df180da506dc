import { callOutcome } from '../http/grpc.ts';
import type { BackendFailure, Detached } from './sides.ts';
import type { Counted, CountedAs, ShareSide } from './tally.ts';
import type { Upstream } from './upstream.ts';
import { watchWebSocketEnd } from './websocket-end.ts';

/** What a placement needs of its route's members. */
export interface IncumbentSide {
  readonly website: string;
  readonly unserved: boolean;
  readonly vacant: boolean;
  readonly saturated: boolean;
  hasOther(member: Upstream): boolean;
}

/** What a placement needs of its route's share. */
export interface Sharer {
  /** `null` while the candidate gets no traffic, or if it lacks this website. */
  candidateFor(website: string): Upstream | null;
  /** The candidate exists but cannot take another connection now. */
  isFull(website: string): boolean;
  readonly window: string | null;
  gives(client: number): boolean;
  count(side: ShareSide, client: number): Counted | null;
}

/**
 * One request or stream during a rollout: whether incumbent or candidate gets it, and how it is counted. If one side
 * cannot take it, that counts as a failure of that side, and the other side gets it.
 */
export class Placement {
  readonly #route: IncumbentSide;
  readonly #share: Sharer;
  readonly #client: number;
  readonly #isRead: boolean;
  #side: ShareSide | null = null;
  #counted: Counted | null = null;
  /** The side that the request last left. After leaving the candidate, it stays with the incumbent. */
  #abandonedSide: ShareSide | null = null;
  #isCounted = true;

  constructor(route: IncumbentSide, share: Sharer, client: number, isRead: boolean) {
    this.#route = route;
    this.#share = share;
    this.#client = client;
    this.#isRead = isRead;
  }

  /** The candidate, if it was chosen. `null` means that the request goes to a member. */
  get candidate(): Upstream | null {
    return this.#side === 'candidate' ? this.#offered : null;
  }

  /** Chooses the side, and returns whether that side can take the request now. */
  choose(): boolean {
    const share = this.#share;
    const route = this.#route;
    if (this.#isForCandidate && !this.#candidateListens) this.#failAt('candidate');
    else if (!this.#isForCandidate && this.#mayFallBack && route.unserved) this.#failAt('incumbent');
    this.#enter(this.#isForCandidate ? 'candidate' : 'incumbent');
    return this.#side === 'candidate' ? !share.isFull(route.website) : !(route.saturated || route.vacant);
  }

  /** Whether the other side may get a request that this member did not answer. */
  mayCross(member: Upstream, failure: BackendFailure): boolean {
    if (member.absence?.kind === 'busy') return false;
    if (this.#side === 'candidate') return true;
    return (failure === 'unreachable' || member.absence !== null) && this.#mayFallBack && !this.#route.hasOther(member);
  }

  cross(): void {
    if (this.#side !== null) this.#failAt(this.#side);
  }

  /**
   * If the candidate rejected the request without acting on it, hands the request to the incumbent and returns true. A
   * read-only candidate is right to reject. For any other candidate this counts as a 5xx, which the client never sees.
   */
  handBack(): boolean {
    if (this.#side !== 'candidate') return false;
    this.#counted?.end(this.#isRead ? 'handedBack' : 'serverErrors', !this.#isRead);
    this.#abandonedSide = 'candidate';
    this.#isCounted = !this.#isRead;
    return true;
  }

  answered(status: number): void {
    this.#counted?.end(status >= 500 ? 'serverErrors' : status >= 400 ? 'clientErrors' : 'good', true);
  }

  /** A gRPC call can fail with HTTP status 200, and reports the failure in these fields. */
  callEnded(lines: string): void {
    this.#counted?.revise(callOutcome(lines));
  }

  /** Counts how a WebSocket ends, because it can still fail after its status 101. */
  watchWebSocket(client: Detached, backend: Detached): void {
    const [counted, side, share] = [this.#counted, this.#side, this.#share];
    if (counted === null || side === null) return;
    const [{ window }, candidate] = [share, this.#offered];
    watchWebSocketEnd(client, backend, (ending) => {
      if (share.window === window) counted.revise(ending);
      // The request's own window was already evaluated, so the failure counts in the current one.
      else if (ending !== 'good' && this.#offered === candidate) share.count(side, this.#client)?.end(ending);
    });
  }

  /** The router ended the request instead of the service, before or after the response head. */
  refused(ending: Extract<CountedAs, 'failed' | 'clientErrors'>): void {
    this.#counted?.end(ending);
    if (ending === 'failed') this.#counted?.revise(ending);
  }

  /** The request is over. If no other outcome was counted, the client disconnected. */
  closed(): void {
    this.#counted?.end('clientLeft', true);
  }

  get #offered(): Upstream | null {
    return this.#share.candidateFor(this.#route.website);
  }

  get #isForCandidate(): boolean {
    if (this.#abandonedSide === 'candidate' || this.#offered === null) return false;
    return this.#abandonedSide === 'incumbent' || this.#share.gives(this.#client);
  }

  get #candidateListens(): boolean {
    const absence = this.#offered?.absence;
    return absence === null || absence?.kind === 'busy';
  }

  get #mayFallBack(): boolean {
    return this.#abandonedSide === null && this.#candidateListens;
  }

  #failAt(side: ShareSide): void {
    this.#enter(side);
    this.#counted?.end('failed');
    this.#abandonedSide = side;
  }

  #enter(side: ShareSide): void {
    if (side === this.#side) return;
    // The previous side's count is still open only if the share changed while the request waited. Neither side is at
    // fault, so it ends as `handedBack`.
    this.#counted?.end('handedBack');
    this.#side = side;
    this.#counted = this.#isCounted ? this.#share.count(side, this.#client) : null;
  }
}
