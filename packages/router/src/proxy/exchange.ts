import type { AnswerHead } from '../http/answer-head.ts';
import { NO_BYTES } from '../http/input.ts';
import { SAFE } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { answerOf, requestFor } from './app-side.ts';
import { type FaultBarrier, faultBarrier } from './fault-barrier.ts';
import { KeptBody } from './kept-body.ts';
import { callEnd, isByLimit, isFailure, type RefusalCode, refusalIn, refuse } from './own-answer.ts';
import type { Placement } from './placement.ts';
import type { SentRequest } from './quiescence.ts';
import { reconnects, recourse } from './recourse.ts';
import type { WebsiteCounts } from './route-counts.ts';
import type { ServingRoute } from './serving-route.ts';
import type { Backend, BackendEvents, BackendFailure, ClientEvents, ClientSide, Detached } from './sides.ts';
import type { Tunnel } from './tunnel.ts';
import { tunnelOf } from './upgrade.ts';
import type { Open, Upstream } from './upstream.ts';
import { headBytes, heldBytes, Waiter } from './waiter.ts';

/**
 * One request and its response, streamed in both directions. The exchange is tied to a member only once the request is
 * sent. The client and backend sides catch exceptions in the events that they deliver. Callbacks from timers, the queue
 * and drains go through this class's own fault barrier.
 */
export class Exchange implements Open, ClientEvents, BackendEvents {
  readonly #route: ServingRoute;
  readonly #client: ClientSide;
  readonly #head: RequestHead;
  readonly #body: KeptBody;
  /** Set if the request is Idunn's own check of the route, and not a client's. */
  readonly #nonce: string | null;
  /** During a rollout, this chooses between the incumbent and the candidate, and counts the result. */
  readonly #placement: Placement | null;
  readonly #begunMs: number;
  #member: Upstream | null = null;
  #backend: Backend | null = null;
  /** Set once the response head has been sent to the client. */
  #answer: AnswerHead | null = null;
  /** The body of a 503 from a member that did nothing. The client gets it if no new member arrives. */
  #rejection: KeptBody | null = null;
  #tunnel: Tunnel | null = null;
  #waiter: Waiter | null = null;
  #withdrawTimer: (() => void) | null = null;
  /** The member that failed to answer this request. The retry prefers another member. */
  #avoided: Upstream | null = null;
  #triedFresh = false;
  #sentAgain = false;
  #over = false;
  /** This exchange's position in its member's list of open requests. Only the member writes it. */
  index = 0;

  constructor(route: ServingRoute, client: ClientSide, head: RequestHead) {
    this.#route = route;
    this.#client = client;
    this.#head = head;
    this.#begunMs = route.clock.monotonicMs();
    this.#body = new KeptBody(route.budget);
    if (!head.hasBody) this.#body.trailers = '';
    this.#nonce = head.nonce !== null && route.observations.begin(route, head.nonce) ? head.nonce : null;
    this.#placement = this.#nonce === null ? route.place(head) : null;
  }

  get request(): SentRequest | null {
    const [head, answer] = [this.#head, this.#answer];
    if (this.#tunnel !== null || (answer !== null && this.#client.isCall) || reconnects(head, answer)) return null;
    const isRepeatable = SAFE.has(head.method) && this.#body.replayable && !this.#client.halfClosed && answer === null;
    return { head, sentAtMs: this.#begunMs + (this.#waiter?.waitedMs ?? 0), isRepeatable };
  }

  begin(): void {
    this.#client.listen(this);
    const { framing } = this.#head;
    if (typeof framing === 'number' && this.#isTooLarge(framing)) this.#refuse('request-body-too-large');
    else this.#dispatch();
  }

  requestBody(piece: Buffer, trailers: string | null): void {
    this.#body.add(piece, trailers);
    if (this.#isTooLarge(this.#body.bytes)) this.#refuse('request-body-too-large');
    else this.#send(piece, trailers);
  }

  requestMalformed(): void {
    this.#refuse('request-malformed');
  }

  clientDrained(): void {
    if (this.#answer !== null) this.#stopTimer();
    this.#backend?.resume();
  }

  /** Forwards the half-close, so the service decides as on a direct connection. Failing that, the client is gone. */
  clientHalfClosed(): void {
    const isGone = this.#isWaiting || this.#backend?.halfClose === undefined;
    this.#waiter?.abandon();
    if (isGone) this.#abort();
    else if (this.#body.trailers !== null) this.#backend?.halfClose?.();
  }

  clientGone(): void {
    this.#waiter?.abandon();
    this.#close();
  }

  informed(head: AnswerHead): void {
    this.#client.inform(answerOf(this.#member, this.#route, this.#head, head));
  }

  answered(head: AnswerHead): void {
    this.#stopTimer();
    const refusal = this.#member?.identity === null ? refusalIn(head) : null;
    // If a rollout's candidate has rejected the request without acting on it, `handBack` gives it to the incumbent.
    const mayRepeat = head.rejectedBeforeEffect && this.#body.replayable;
    if (refusal !== null) this.#refuse(refusal);
    else if (mayRepeat && this.#placement?.handBack() === true) this.#redispatch();
    else if (mayRepeat && this.#maySendAgain) this.#rejected(head);
    else this.#relay(head, this.#member);
  }

  answerBody(piece: Buffer, trailers: string | null): void {
    if (trailers !== null) this.#backend = null;
    if (this.#rejection !== null) {
      this.#rejection.add(piece, trailers);
      if (trailers !== null || !this.#rejection.replayable) this.#leaveMember();
    } else if (trailers !== null) this.#finish(piece, trailers);
    else if (!this.#client.write(piece, null)) {
      this.#backend?.pause();
      // A client that stops reading must not hold a connection to the service forever.
      this.#startTimer(this.#route.idleMs, 'request-late');
    }
  }

  /** From here on, raw bytes are tunnelled, always to this member. */
  upgraded(head: AnswerHead, backend: Detached): void {
    this.#stopTimer();
    this.#backend = null;
    this.#answer = head;
    const shown = answerOf(this.#member, this.#route, this.#head, head);
    const upgrade = { head: shown, client: this.#client, backend, placement: this.#placement };
    this.#tunnel = tunnelOf(this.#route, upgrade, () => this.#close());
  }

  backendDrained(): void {
    if (this.#rejection === null) this.#client.resume();
  }

  backendFailed(failure: BackendFailure, because: string): void {
    const member = this.#member;
    this.#backend = null;
    this.#leaveMember();
    // A rejection whose body is lost is still a rejection, so the request keeps waiting.
    if (this.#isWaiting) return;
    // A service that saw the client's half-close may have treated the client as gone, so end without a retry or an
    // error.
    const hasLeft = this.#client.halfClosed && (failure === 'lost' || failure === 'stale');
    if (hasLeft) return this.#abort();
    // During a rollout, the request may cross over from the candidate to the incumbent, or the other way.
    const mayCross = member !== null && this.#placement?.mayCross(member, failure) === true;
    const hasOther = mayCross || (member !== null && this.#route.hasOther(member));
    const mayMove = this.#avoided === null && this.#answer === null && hasOther;
    const sent = { head: this.#head, body: this.#body, triedFresh: this.#triedFresh, mayMove };
    const next = recourse(failure, member, sent);
    if (next === 'fresh') {
      this.#triedFresh = true;
      return this.#forward(true);
    }
    if (next === 'elsewhere') this.#avoided = member;
    if (next === 'elsewhere' || next === 'again') {
      if (mayCross) this.#placement?.cross();
      return this.#dispatch();
    }
    if (next !== 'none') return this.#refuse(next);
    const isUnsent = failure === 'unreachable' && this.#body.replayable;
    if (isUnsent && this.#waiter?.mayConnectAgain(because) === true) return this.#dispatch();
    const code = failure === 'unreachable' ? 'backend-unreachable' : 'backend-answer-lost';
    this.#route.log.write(code, { route: this.#route.name, error: because });
    const mayWait = isUnsent && this.#maySendAgain && this.#route.switchPending;
    if (!mayWait || this.#awaitSwitch(() => this.#refuse(code)) === 'full') this.#refuse(code);
  }

  /** Ends an event stream cleanly, so that its client reconnects at once. Other responses are left to finish. */
  notice(): void {
    this.#barrier(() => {
      if (this.#tunnel !== null) this.#tunnel.notice();
      else if (!this.#over && reconnects(this.#head, this.#answer)) this.#finish(NO_BYTES, '');
    })();
  }

  /** The member is about to stop. A request that is safe to repeat is dispatched again, to reach the next member. */
  recall(): void {
    if (this.request?.isRepeatable === true && !this.#isWaiting) this.#barrier(() => this.#redispatch())();
    else this.notice();
  }

  /** The member's drain has reached its deadline, so this exchange must leave it. */
  cut(): void {
    this.#barrier(() => {
      if (this.#tunnel !== null) this.#tunnel.cut();
      // The request was rejected before effect, so it keeps waiting for the new member.
      else if (this.#isWaiting) this.#leaveMember();
      else if (!this.#over) this.#refuse('request-cut-at-drain');
    })();
  }

  /** The router to which the request was forwarded is silent. The request fails unless its response has begun. */
  silenced(): void {
    if (this.#answer === null) this.#barrier(() => this.#refuse('request-home-lost'))();
  }

  /** Ends this exchange, whatever state it is in. */
  faulted(error: unknown): void {
    this.#route.faulted(error);
    try {
      this.#refuse('exchange-fault');
    } catch {
      this.#client.abort();
    }
  }

  /** `null` for Idunn's own checks, which do not count as traffic. */
  get #counts(): WebsiteCounts | null {
    return this.#nonce === null ? this.#route.counts : null;
  }

  /** Created on demand, because most exchanges never need it. */
  get #barrier(): FaultBarrier {
    return faultBarrier((error) => this.faulted(error));
  }

  /**
   * A request is resent only once, except during a long hold. Each time that hold expires, the request goes to the old
   * member again, until its own wait is over.
   */
  get #maySendAgain(): boolean {
    return !this.#sentAgain || this.#route.holdsLong;
  }

  get #isWaiting(): boolean {
    return this.#waiter !== null && this.#waiter.awaits !== null;
  }

  #isTooLarge(bytes: number): boolean {
    const { bodyBytes } = this.#route.limits;
    return bodyBytes !== undefined && bytes > bodyBytes;
  }

  /** Idunn's own observation bypasses the connection limit, because a busy service must be deployable. */
  #dispatch(): void {
    const route = this.#route;
    const defers = route.quiescence?.defers(this.#head) === true && this.#nonce === null && !this.#client.halfClosed;
    if (defers && this.#ownWaiter.defer(heldBytes(this.#head), () => this.#dispatch())) return this.#client.pause();
    if (!route.holding && (this.#nonce !== null || (this.#placement?.choose() ?? !(route.saturated || route.vacant)))) {
      return this.#forward(this.#head.upgrade !== null);
    }
    if (this.#client.halfClosed) return this.#abort();
    this.#client.pause();
    this.#ownWaiter.queue(
      heldBytes(this.#head),
      () => this.#dispatch(),
      (code) => this.#refuse(code),
    );
  }

  get #ownWaiter(): Waiter {
    this.#waiter ??= new Waiter(this.#route, this.#barrier, this.#placement, this.#counts);
    return this.#waiter;
  }

  #forward(fresh: boolean): void {
    const from = this.#nonce === null ? this.#head : null;
    // `passes` counts how often other routers have forwarded this request.
    const member = this.#placement?.candidate ?? this.#route.pick(this.#client.passes ?? 0, from, this.#avoided);
    if (typeof member === 'string') return this.#refuse(member);
    this.#member = member;
    member.begin(this);
    this.#backend = member.send(requestFor(member, this.#route, this.#head), this, fresh, this.#route.website);
    const { content, trailers } = this.#body;
    const isBlocked = (trailers !== null || content.length > 0) && this.#send(content, trailers) === 'blocked';
    // If we kept reading while the backend is blocked, the body would grow too large to resend.
    if (trailers === null && !isBlocked) this.#client.resume();
    else if (trailers !== null && this.#client.halfClosed) this.clientHalfClosed();
  }

  /** The service's timeout runs only while it has the whole request or accepts no more, not while a client is slow. */
  #send(piece: Buffer, trailers: string | null): 'blocked' | 'taken' {
    const isBlocked = this.#backend?.write(piece, trailers) === false;
    if (isBlocked && trailers === null) this.#client.pause();
    if (this.#answer === null) {
      const { firstByteMs = LIMITS.answerMs } = this.#route.limits;
      if (isBlocked || trailers !== null) this.#startTimer(firstByteMs, 'backend-answer-late');
      else this.#startTimer(Math.max(firstByteMs, LIMITS.clientBodyMs), 'request-late');
    }
    return isBlocked ? 'blocked' : 'taken';
  }

  #startTimer(withinMs: number, code: RefusalCode): void {
    this.#stopTimer();
    this.#withdrawTimer = this.#route.timers.after(withinMs, () => this.#barrier(() => this.#refuse(code))());
  }

  #stopTimer(): void {
    this.#withdrawTimer?.();
    this.#withdrawTimer = null;
  }

  /** The member did nothing, so the new member gets the request, once. If none comes, the client gets the rejection. */
  #rejected(head: AnswerHead): void {
    const member = this.#member;
    if (member !== null && !this.#route.holding && !this.#route.has(member)) return this.#sendAgain();
    const rejection = new KeptBody(this.#route.budget);
    const pass = (): void => {
      if (rejection.trailers === null || !rejection.replayable) return this.#refuse('request-hold-expired');
      this.#relay(head, member);
      this.#finish(rejection.content, rejection.trailers);
    };
    if (this.#awaitSwitch(pass) === 'full') this.#relay(head, member);
    else this.#rejection = rejection;
  }

  /** A client that may have disconnected is not queued. */
  #awaitSwitch(expired: () => void): 'waiting' | 'full' {
    if (this.#client.halfClosed) return 'full';
    const withinMs = this.#route.switchPending ? this.#route.holdMs : LIMITS.rejectedWaitMs;
    const go = (): void => this.#sendAgain();
    const entered = this.#ownWaiter.enter({ awaits: 'switch', bytes: headBytes(this.#head), withinMs, go, expired });
    if (entered === 'waiting') this.#client.pause();
    return entered;
  }

  #sendAgain(): void {
    this.#sentAgain = true;
    this.#rejection?.forget();
    this.#rejection = null;
    this.#redispatch();
  }

  #redispatch(): void {
    this.#leaveMember();
    this.#dispatch();
  }

  #relay(head: AnswerHead, member: Upstream | null): void {
    this.#body.forget();
    if (head.rejectedBeforeEffect) this.#counts?.failed();
    else this.#counts?.answered(head.status, this.#route.clock.monotonicMs() - this.#begunMs);
    this.#placement?.answered(head.status);
    const identity = member?.identity ?? null;
    if (this.#nonce !== null && identity !== null) {
      this.#route.observations.note(this.#nonce, { member: identity, status: head.status });
    }
    this.#client.answer(answerOf(member, this.#route, this.#head, head));
    this.#answer = head;
  }

  /** Writes the last piece at the very end, because it lets the client start its next request. */
  #finish(piece: Buffer, trailers: string): void {
    // A gRPC call (`isCall`) reports its result in the headers or trailers, and not in the HTTP status.
    if (this.#client.isCall === true) this.#placement?.callEnded(`${this.#answer?.lines ?? ''}${trailers}`);
    this.#route.quiescence?.finished(this.request);
    this.#close();
    this.#client.write(piece, trailers);
  }

  #refuse(code: RefusalCode): void {
    if (isByLimit(code)) this.#route.log.write(code, { route: this.#route.name });
    if (this.#over) return this.#abort();
    this.#placement?.refused(isFailure(code) ? 'failed' : 'clientErrors');
    if (this.#answer !== null) {
      if (isFailure(code) && this.request !== null) this.#counts?.brokeOff();
      const takesTrailers = this.#client.isCall === true && typeof this.#answer.framing !== 'number';
      return takesTrailers ? this.#finish(NO_BYTES, callEnd(code)) : this.#abort();
    }
    if (isFailure(code)) this.#counts?.failed(code);
    this.#close();
    refuse(this.#client, code);
  }

  #abort(): void {
    this.#client.abort();
    this.#close();
  }

  #leaveMember(): void {
    this.#stopTimer();
    this.#backend?.abort();
    this.#backend = null;
    this.#member?.end(this);
    this.#member = null;
  }

  #close(): void {
    this.#over = true;
    this.#placement?.closed();
    this.#waiter?.leave();
    this.#leaveMember();
    this.#body.forget();
    this.#rejection?.forget();
  }
}
