import type { HoldOptions, QuiesceOptions, RouteMember, Tally } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { LiveRoute } from './proxy/route.ts';
import type { SwitchReport } from './proxy/route-counts.ts';
import type { ShareRequest } from './proxy/share.ts';
import { observeStream } from './proxy/stream-observation.ts';

/** Holds, shares, drains and counts the traffic of routes by their names. None of this is written to the state file. */
export class TrafficControl {
  readonly #routes: ReadonlyMap<string, LiveRoute>;
  readonly #leaving: ReadonlySet<LiveRoute>;

  /** The router keeps both collections current. `leaving` holds the removed routes that are still draining. */
  constructor(routes: ReadonlyMap<string, LiveRoute>, leaving: ReadonlySet<LiveRoute>) {
    this.#routes = routes;
    this.#leaving = leaving;
  }

  hold(name: string, termMs: number, options?: HoldOptions): Outcome<'held'> {
    const route = this.#routes.get(name);
    if (route === undefined || route.served === null) return unknownRoute(name);
    route.hold(termMs, options);
    return ok('held');
  }

  quiesce(name: string, options: QuiesceOptions): number | null {
    return this.#routes.get(name)?.quiesce(options) ?? null;
  }

  spare(name: string, websites: readonly string[]): Outcome<'spared'> {
    this.#routes.get(name)?.spare(websites);
    return ok('spared');
  }

  release(name: string): Outcome<'released'> {
    this.#routes.get(name)?.release();
    return ok('released');
  }

  connectAhead(name: string): Outcome<'connecting'> {
    this.#routes.get(name)?.members.connectAhead();
    return ok('connecting');
  }

  /** Requests open towards the incarnation; `null` without such a route. */
  open(name: string, incarnation: string): number | null {
    const routes = this.#named(name);
    return routes.length === 0 ? null : routes.reduce((sum, route) => sum + route.members.open(incarnation), 0);
  }

  drain(name: string, incarnation: string, withinMs: number): number | null {
    const routes = this.#named(name);
    return routes.length === 0 ? null : routes.reduce((sum, route) => sum + route.drain(incarnation, withinMs), 0);
  }

  share(name: string, order: ShareRequest | null): Outcome<'shared'> {
    const route = this.#routes.get(name);
    if (order === null) route?.share.end();
    else if (route === undefined || route.served === null) return unknownRoute(name);
    else if (route.home === 'here') route.share.set(order);
    else return refused(refusal('route-cannot-share', `This machine is not the home of route ${name}.`));
    return ok('shared');
  }

  tally(name: string): Tally | null {
    return this.#routes.get(name)?.share.tally() ?? null;
  }

  shun(name: string, activations: readonly string[]): Outcome<'shunned'> {
    this.#routes.get(name)?.shun(activations);
    return ok('shunned');
  }

  /** With `withinMs`, reports only a switch that began within that time. */
  switchReport(name: string, withinMs?: number): SwitchReport | null {
    const route = this.#routes.get(name);
    if (route === undefined) return null;
    const agoMs = route.clock.monotonicMs() - (route.counts.switchBeganMs ?? Number.NEGATIVE_INFINITY);
    return withinMs !== undefined && agoMs > withinMs ? null : route.counts.report();
  }

  openOlderThan(name: string, ageMs: number): number | null {
    return this.#routes.get(name)?.members.olderThan(ageMs).length ?? null;
  }

  /** Connects through the route's own listener, and returns the member that the connection reached. */
  async observeStream(name: string): Promise<Outcome<RouteMember | null>> {
    const route = this.#routes.get(name);
    const contract = route?.served?.contract;
    if (route === undefined || contract === undefined) return unknownRoute(name);
    return ok(await observeStream(contract, route.streams, route.timers));
  }

  #named(name: string): readonly LiveRoute[] {
    return [...new Set([...this.#leaving, ...this.#routes.values()])].filter((route) => route.name === name);
  }
}

const unknownRoute = (name: string): Outcome<never> =>
  refused(refusal('route-unknown', `The router serves no route ${name}.`));
