import type { RouteMember } from '@idunn/authority';
import { type Clock, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';

export interface MemberResponse {
  readonly member: RouteMember;
  readonly status: number;
}

/** One website of the route `name`. */
interface Observed {
  readonly name: string;
  readonly website: string;
}

interface Expected extends Observed {
  readonly untilMs: number;
  state: 'registered' | 'sent' | MemberResponse;
}

/**
 * Records which member answered a request that Idunn itself sent through the stable endpoint. A nonce is valid once,
 * and only if it was registered over the control socket for this website. So a client cannot forge one.
 */
export class Observations {
  readonly #clock: Clock;
  readonly #expected = new Map<string, Expected>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  register({ name, website }: Observed, nonce: string): Outcome<'registered'> {
    const now = this.#clock.monotonicMs();
    for (const [known, { untilMs }] of this.#expected) {
      if (untilMs > now) break; // Registered in order, so the rest is younger.
      this.#expected.delete(known);
    }
    if (this.#expected.size >= LIMITS.observations) {
      return refused(refusal('router-limit-reached', `${this.#expected.size} observations are open, the limit.`));
    }
    this.#expected.set(nonce, { name, website, untilMs: now + LIMITS.observationMs, state: 'registered' });
    return ok('registered');
  }

  expects({ name, website }: Observed, nonce: string): boolean {
    const expected = this.#expected.get(nonce);
    return expected?.name === name && expected.website === website && expected.state === 'registered';
  }

  /** Consumes the nonce of an incoming request. Returns false if it is not valid. */
  begin(observed: Observed, nonce: string): boolean {
    const expected = this.#expected.get(nonce);
    if (expected === undefined || !this.expects(observed, nonce)) return false;
    expected.state = 'sent';
    return true;
  }

  note(nonce: string, observation: MemberResponse): void {
    const expected = this.#expected.get(nonce);
    if (expected !== undefined) expected.state = observation;
  }

  /** Returns what was observed for the nonce, and invalidates the nonce. */
  take(nonce: string): MemberResponse | null {
    const state = this.#expected.get(nonce)?.state;
    this.#expected.delete(nonce);
    return typeof state === 'object' ? state : null;
  }
}
