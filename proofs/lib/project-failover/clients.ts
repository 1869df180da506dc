// Light traffic: two clients write, and one reads. None tries a request twice.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../tests/e2e/lib/until.ts';
import { DOMAIN } from './files.ts';

const REST_MS = { writer: 200, visitor: 100 };
const PATIENCE_MS = 120_000;

/** All times are of the wall clock, which the servers share. */
export interface Exchange {
  /** `null` for a read. */
  readonly write: string | null;
  readonly sentMs: number;
  readonly answeredMs: number;
  /** The app's process that answered; `null` if the request failed. */
  readonly instance: string | null;
  readonly failure: string | null;
}

export class Clients {
  readonly exchanges: Exchange[] = [];
  /** What DNS answers. The clients take the addresses in turn. */
  addresses: readonly string[] = [];
  readonly #agent: Agent;
  #loops: readonly Promise<void>[] = [];
  #isStopped = true;
  #sent = 0;

  /** The clients trust only `authority`, and keep their connections, as browsers do. */
  constructor(authority: string) {
    this.#agent = new Agent({ ca: authority, keepAlive: true });
  }

  get writes(): readonly Exchange[] {
    return this.exchanges.filter(({ write, failure }) => write !== null && failure === null);
  }

  start(): void {
    if (!this.#isStopped) return;
    this.#isStopped = false;
    this.#loops = [this.#repeat(true), this.#repeat(true), this.#repeat(false)];
  }

  /** Waits for the requests that are under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** Gives up the requests that are under way. A machine without power would never answer them. */
  hangUp(): void {
    this.#agent.destroy();
  }

  /** Rejects unless the answer is 200. */
  async ask<T>(address: string, method: string, path: string): Promise<T> {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const sent = request({ host: address, headers: { host: DOMAIN }, method, path, agent: this.#agent, signal }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    sent.on('error', () => undefined);
    const body = await text(response);
    if (response.statusCode === 200) return JSON.parse(body);
    throw new Error(`${response.statusCode} ${body.replaceAll(/<style[^]*<\/style>|<[^>]*>|\n/g, '').slice(0, 200)}`);
  }

  /** Waits until so many writes that are sent from now on are acknowledged. */
  async more(count = 10, limitMs = 30_000): Promise<void> {
    const nowMs = Date.now();
    const acknowledged = (): number => this.writes.filter(({ sentMs }) => sentMs >= nowMs).length;
    await until(acknowledged, (seen) => seen >= count, { againMs: 100, limitMs }).catch(() => {
      throw new Error(`The project takes no writes. The last request: ${JSON.stringify(this.exchanges.at(-1))}`);
    });
  }

  async #repeat(isWriter: boolean): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) {
      const [write, sentMs] = [isWriter ? `w${++this.#sent}` : null, Date.now()];
      const address = this.addresses[turn % this.addresses.length] ?? '';
      const outcome = await this.ask<{ instance: string }>(address, write ? 'POST' : 'GET', `/${write ?? ''}`).then(
        ({ instance }) => ({ instance, failure: null }),
        (error: unknown) => ({ instance: null, failure: `${address}: ${String(error)}` }),
      );
      this.exchanges.push({ write, sentMs, answeredMs: Date.now(), ...outcome });
      await pause(isWriter ? REST_MS.writer : REST_MS.visitor);
    }
  }
}

/** The answers of an app's process to requests that were sent after a later one had answered. */
export function staleAnswers(exchanges: readonly Exchange[]): number {
  const firstAnswers = new Map<string | null, number>();
  const served = exchanges.filter(({ instance }) => instance !== null);
  for (const { instance, answeredMs } of served)
    if (!firstAnswers.has(instance)) firstAnswers.set(instance, answeredMs);
  const starts = [...firstAnswers.values()];
  return served.filter(({ instance, sentMs }) =>
    starts.some((startMs) => startMs > (firstAnswers.get(instance) ?? 0) && startMs < sentMs),
  ).length;
}
