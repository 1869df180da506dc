import { randomUUID } from 'node:crypto';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as rest } from 'node:timers/promises';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { World } from './world.ts';

const REST_MS = 200;
const PATIENCE_MS = 120_000;
const WRITES_A_STEP = 10;

/** One request over HTTPS, to the address that DNS gives. Rejects unless the certificate is valid and it gets 200. */
export function visit<T>(world: World, domain: string, path: string, options: object = {}): Promise<T> {
  const to = { host: world.addressOf(domain), servername: domain, ca: world.authority, headers: { host: domain } };
  return new Promise<string>((resolve, reject) => {
    const asked = request({ ...to, path, agent: false, timeout: PATIENCE_MS, ...options }, (answer) => {
      const { statusCode } = answer;
      text(answer).then(
        (body) => (statusCode === 200 ? resolve(body) : reject(new Error(`${statusCode} ${body}`))),
        reject,
      );
    });
    asked.on('timeout', () => asked.destroy(new Error('no answer')));
    asked.on('error', reject).end();
  }).then((body) => JSON.parse(body) as T);
}

export interface Write {
  readonly id: string;
  readonly sentMs: number;
  readonly ackedMs: number;
}

/** One customer who writes a note five times a second, and repeats none. */
export class Writer {
  readonly acked: Write[] = [];
  readonly failures: string[] = [];
  readonly #stopped = new AbortController();
  readonly #ended: Promise<void>;

  constructor(world: World, domain: string) {
    this.#ended = this.#write(world, domain);
  }

  async #write(world: World, domain: string): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const [id, sentMs] = [randomUUID(), Date.now()];
      try {
        await visit(world, domain, `/notes/${id}`, { method: 'POST', signal });
        this.acked.push({ id, sentMs, ackedMs: Date.now() });
      } catch (error) {
        if (!signal.aborted) this.failures.push(String(error).slice(0, 200));
      }
      await rest(REST_MS);
    }
  }

  /** Waits until some further writes are acknowledged. */
  async more(): Promise<void> {
    const least = this.acked.length + WRITES_A_STEP;
    await until(
      () => ({ acked: this.acked.length, lastFailure: this.failures.at(-1) }),
      ({ acked }) => acked >= least,
    );
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#ended;
  }
}
