import type { HoldOptions, QuiesceOptions } from '@idunn/authority';
import { LIMITS } from '../limits.ts';
import { AFFORDABLE_REQUESTS } from './descriptors.ts';
import { LongHold } from './long-hold.ts';
import { Quiescence } from './quiescence.ts';
import type { ServingRoute } from './serving-route.ts';
import type { Open } from './upstream.ts';

type HeldRoute = Pick<ServingRoute, 'name' | 'clock' | 'timers' | 'log' | 'line' | 'vacant'> & {
  readonly members: { readonly heldOpen: readonly Open[] };
};

/**
 * Tracks whether a route's new requests wait for a switch, for how long, and how many of them. A hold or a quiescence
 * expires unless the daemon renews it.
 */
export class RouteHold {
  readonly #route: HeldRoute;
  readonly #long: LongHold;
  #endTerm: (() => void) | null = null;
  #room = 0;
  #quiescingWaitMs = 0;
  #reconsideredMs = Number.NEGATIVE_INFINITY;
  /** All new requests wait, except those for spared websites. */
  isOn = false;
  /** Set while the route quiesces before a hold. During that time, only some new requests may have to wait. */
  quiescence: Quiescence | null = null;

  constructor(route: HeldRoute) {
    this.#route = route;
    this.#long = new LongHold(route.timers, () => route.line.letGo('expired'));
  }

  get isLong(): boolean {
    return this.#long.waitMs > 0;
  }

  get #isActive(): boolean {
    return this.isOn || this.isLong || this.quiescence !== null;
  }

  /** How long a request may wait, if that exceeds the contract's limit. */
  get waitMs(): number {
    return this.quiescence === null ? this.#long.waitMs : this.#quiescingWaitMs;
  }

  /** How many requests may wait, if that exceeds the contract's limit. */
  get room(): number {
    return this.#isActive ? Math.min(this.#room, AFFORDABLE_REQUESTS) : 0;
  }

  /** Returns how many open requests the members should still finish. */
  quiesce({ drainMs, waitMs, requests }: QuiesceOptions): number {
    if (this.isOn) return 0;
    const { clock, line, members } = this.#route;
    this.quiescence ??= new Quiescence(clock, drainMs);
    this.#quiescingWaitMs = waitMs;
    this.#room = requests;
    this.#beginTerm(LIMITS.quiesceTermMs);
    const left = this.quiescence.review(members.heldOpen.flatMap(({ request }) => request ?? []));
    if (this.quiescence.awaitsSlowRequest && clock.monotonicMs() - this.#reconsideredMs >= LIMITS.reconsiderMs) {
      this.#reconsideredMs = clock.monotonicMs();
      line.letGo('released');
    }
    return left;
  }

  /**
   * Starts to hold all new requests. After `quiesce`, it also takes repeatable requests back from the members and tells
   * streams to end, because they would only delay the members' exit.
   */
  begin(termMs: number, { waitMs, requests = 0 }: HoldOptions): void {
    const wasQuiescing = this.quiescence !== null;
    this.quiescence = null;
    this.isOn = true;
    this.#room = requests;
    this.#beginTerm(termMs);
    if (waitMs === undefined) this.#long.giveUp();
    else this.#long.renew(waitMs);
    if (wasQuiescing) for (const one of this.#route.members.heldOpen) one.recall?.();
  }

  #beginTerm(termMs: number): void {
    const { name, timers, log, line } = this.#route;
    this.#endTerm?.();
    this.#endTerm = timers.after(termMs, () => {
      log.write('hold-ended-by-term', { route: name, termMs, waiting: line.length });
      this.endTerm();
      line.letGo('released');
    });
  }

  /** New requests pass again. A long hold goes on, for requests that no member takes. */
  endTerm(): void {
    this.#endTerm?.();
    this.#endTerm = null;
    this.isOn = false;
    this.quiescence = null;
  }

  /** Ends both the hold and the long hold. The caller must release the waiting requests. */
  end(): void {
    this.endTerm();
    this.#long.end();
  }

  /** Ends the hold without a switch. */
  release(): void {
    const wasActive = this.#isActive;
    if (this.#route.vacant) this.#long.giveUp();
    this.end();
    if (wasActive) this.#route.line.letGo('released');
  }
}
