import { once } from 'node:events';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { RouteContract } from '@idunn/config';
import { type Clock, pause, type Timers } from '@idunn/kernel';
import { TURNED_AWAY } from './locations.ts';
import type { NginxPlaces } from './places.ts';

interface Hold {
  readonly contract: RouteContract;
  /** Each function releases one held request. */
  readonly waiting: Set<() => void>;
  readonly withdraw: () => void;
  readonly settled: Promise<void>;
}

/**
 * The wait after a hold begins, before requests are counted. A worker that just found no hold mark may be descheduled
 * before it connects to the member, and its request is invisible until then.
 */
const SETTLE_MS = 20;

export interface HoldTally {
  held: number;
  failed: number;
  longestHoldMs: number;
  full?: number;
  abandoned?: number;
}

const noTally = (): HoldTally => ({ held: 0, failed: 0, longestHoldMs: 0 });

/**
 * While a route's hold mark exists, nginx queries this server before it chooses a member, and the reply waits for the
 * end of the hold. The request itself stays in nginx. If the daemon dies, the query fails and nginx continues.
 */
export class Holds {
  readonly #places: NginxPlaces;
  readonly #time: { readonly clock: Clock; readonly timers: Timers };
  readonly #holds = new Map<string, Hold>();
  readonly #tallies = new Map<string, HoldTally>();
  #server: Server | null = null;

  constructor(places: NginxPlaces, time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#places = places;
    this.#time = time;
  }

  async listen(): Promise<void> {
    const { holdSocket } = this.#places;
    if (this.#server?.listening === true) return;
    rmSync(holdSocket, { force: true });
    this.#server = createServer(({ url = '' }, response) => this.#take(url.slice(1), response)).unref();
    await once(this.#server.listen({ path: holdSocket, backlog: 4_096 }), 'listening');
    chmodSync(holdSocket, 0o666);
  }

  begin(contract: RouteContract, termMs: number): void {
    const { name } = contract;
    writeFileSync(this.#places.holdMark(name), '');
    const earlier = this.#holds.get(name);
    earlier?.withdraw();
    const withdraw = this.#time.timers.after(termMs, () => this.end(name));
    const settled = earlier?.settled ?? pause(this.#time.timers, SETTLE_MS);
    this.#holds.set(name, { contract, waiting: earlier?.waiting ?? new Set(), withdraw, settled });
    if (!this.#tallies.has(name)) this.#tallies.set(name, noTally());
  }

  end(route: string): void {
    const hold = this.#holds.get(route);
    this.#holds.delete(route);
    hold?.withdraw();
    for (const letGo of hold?.waiting ?? []) letGo();
    rmSync(this.#places.holdMark(route), { force: true });
  }

  /** Resolves when the requests that arrived just before the hold have had time to reach the member. */
  async settled(route: string): Promise<void> {
    await this.#holds.get(route)?.settled;
  }

  isHeld(route: string): boolean {
    return this.#holds.has(route);
  }

  /** Returns the counts and resets them for the next hold. */
  takeTally(route: string): HoldTally {
    const tally = this.#tallies.get(route) ?? noTally();
    this.#tallies.delete(route);
    return tally;
  }

  close(): void {
    for (const route of this.#holds.keys()) this.end(route);
    this.#server?.close();
  }

  #take(route: string, response: ServerResponse): void {
    const hold = this.#holds.get(route);
    if (hold === undefined) return void response.writeHead(204).end();
    const { clock, timers } = this.#time;
    const [tally, sinceMs] = [this.#tallies.get(route) ?? noTally(), clock.monotonicMs()];
    if (hold.waiting.size >= hold.contract.holdRequests) {
      tally.failed++;
      tally.full = (tally.full ?? 0) + 1;
      return void response.writeHead(TURNED_AWAY).end();
    }
    const answer = (status: number): void => {
      withdraw();
      if (!hold.waiting.delete(letGo)) return;
      if (status === TURNED_AWAY) tally.failed++;
      tally.longestHoldMs = Math.max(tally.longestHoldMs, clock.monotonicMs() - sinceMs);
      response.writeHead(status).end();
    };
    const letGo = (): void => answer(204);
    const withdraw = timers.after(hold.contract.holdMs, () => answer(TURNED_AWAY));
    tally.held++;
    hold.waiting.add(letGo);
    response.once('close', () => {
      if (!hold.waiting.has(letGo)) return;
      tally.abandoned = (tally.abandoned ?? 0) + 1;
      answer(TURNED_AWAY);
    });
  }
}
