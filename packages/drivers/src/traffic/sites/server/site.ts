import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Clock, messageOf } from '@idunn/kernel';
import { OBSERVATION } from '../protocol.ts';
import { answer, say } from './answer.ts';
import { choose } from './choose.ts';
import { follow, type Release } from './release.ts';

/** Limits per site. Its clients are proxies, whose idle timeouts are shorter than these. */
const LIMITS = { connections: 8_192, headMs: 10_000, requestMs: 30_000, idleMs: 300_000 } as const;

export interface SiteDeps {
  readonly activation: string;
  readonly clock: Clock;
  readonly log: (line: string) => void;
}

/** Serves one link on a loopback port. */
export class SiteListener {
  readonly port: Promise<number>;
  readonly #deps: SiteDeps;
  readonly #server;
  #link: string;
  #release: () => Release;
  /** The longest first. */
  #prefixes: readonly string[] = [];
  #open = 0;
  #wasAsked = false;

  constructor(link: string, deps: SiteDeps) {
    this.#deps = deps;
    this.#link = link;
    this.#release = follow(link);
    const times = { headersTimeout: LIMITS.headMs, requestTimeout: LIMITS.requestMs, keepAliveTimeout: LIMITS.idleMs };
    this.#server = createServer(times, (request, response) => this.#take(request, response));
    this.#server.maxConnections = LIMITS.connections;
    this.#server.timeout = LIMITS.idleMs;
    this.#server.on('error', (error) => deps.log(error.message)).listen(0, '127.0.0.1');
    this.port = once(this.#server, 'listening').then(() => (this.#server.address() as AddressInfo).port);
  }

  pointAt(link: string, prefixes: readonly string[]): void {
    this.#prefixes = prefixes.toSorted((a, b) => b.length - a.length);
    if (link !== this.#link) [this.#link, this.#release] = [link, follow(link)];
  }

  /** Whether a request is open, or came since the last call. */
  takeUse(): boolean {
    const isUsed = this.#wasAsked || this.#open > 0;
    this.#wasAsked = false;
    return isUsed;
  }

  /** Lets open responses finish. */
  close(): void {
    this.#server.close();
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    const { activation, clock, log } = this.#deps;
    const { method, url = '', headers } = request;
    this.#wasAsked = true;
    this.#open += 1;
    response.on('close', () => {
      this.#open -= 1;
    });
    if (method !== 'GET' && method !== 'HEAD') return say(response, 405, { Allow: 'GET, HEAD' });
    const isObservation = url === OBSERVATION.path(activation);
    try {
      // Read the link once, so that the whole response comes from one release.
      const release = this.#release();
      if (isObservation) say(response, OBSERVATION.status, {}, release.id);
      else answer(request, response, release, choose(release, this.#prefixes, url, headers, clock.wallMs()));
    } catch (error) {
      log(`${this.#link}: ${messageOf(error)}`);
      say(response, 503, { 'Retry-After': 1 }, isObservation ? messageOf(error) : undefined);
    }
  }
}
