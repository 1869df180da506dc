// Light traffic: one client uploads and deletes, and one only reads. Neither tries a request twice.
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../tests/e2e/lib/until.ts';
import { send } from '../load.ts';

const REST_MS = { writer: 200, visitor: 50 };
/** Every third upload deletes the oldest one that is left, once there are this many. Backups have it by then. */
const KEPT_AT_LEAST = 20;

export interface Request {
  /** On this process's performance clock. */
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly isServed: boolean;
}

export class Clients {
  readonly requests: Request[] = [];
  /** The acknowledged uploads whose deletion nobody has asked for, each with the time of its answer. */
  readonly uploads = new Map<string, number>();
  /** The same for the acknowledged deletions. */
  readonly deletions = new Map<string, number>();
  readonly #port: number;
  #loops: readonly Promise<void>[] = [];
  #isStopped = true;
  #sent = 0;
  #writes = 0;

  constructor(url: string) {
    this.#port = Number(new URL(url).port);
  }

  /** The number of acknowledged uploads so far. */
  get writes(): number {
    return this.#writes;
  }

  start(): void {
    this.#isStopped = false;
    this.#loops = [
      this.#repeat(REST_MS.writer, () => this.#upload()),
      this.#repeat(REST_MS.visitor, () => this.#ask()),
    ];
  }

  /** Waits for the requests that are under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** Whether the project takes three more uploads within the limit. */
  takesWrites(limitMs: number): Promise<boolean> {
    const wanted = this.#writes + 3;
    return until(() => this.#writes >= wanted, Boolean, { limitMs }).catch(() => false);
  }

  /** Gives up the writes that a restore takes back, as it announces: those since its backup began. */
  forgetSince(sinceMs: number): void {
    for (const writes of [this.uploads, this.deletions])
      for (const [id, answeredMs] of writes) if (answeredMs >= sinceMs) writes.delete(id);
  }

  /** Whether a request that is sent from now on is served within the limit. */
  isServed(limitMs: number): Promise<boolean> {
    const nowMs = performance.now();
    const isServed = (): boolean => (this.requests.findLast((one) => one.isServed)?.sentMs ?? 0) >= nowMs;
    return until(isServed, Boolean, { limitMs }).catch(() => false);
  }

  async #repeat(restMs: number, act: () => Promise<unknown>): Promise<void> {
    for (; !this.#isStopped; await pause(restMs)) await act();
  }

  async #upload(): Promise<void> {
    const id = String(++this.#sent).padStart(6, '0');
    const [replaces] = this.#sent % 3 === 0 && this.uploads.size >= KEPT_AT_LEAST ? this.uploads.keys() : [];
    if (replaces !== undefined) this.uploads.delete(replaces);
    if (!(await this.#ask(JSON.stringify({ id, replaces })))) return;
    this.#writes++;
    this.uploads.set(id, performance.now());
    if (replaces !== undefined) this.deletions.set(replaces, performance.now());
  }

  async #ask(body?: string): Promise<boolean> {
    const [sentMs, method] = [performance.now(), body === undefined ? 'GET' : 'POST'];
    const answer = await send({ port: this.#port, method, path: '/', body }).catch(() => null);
    const isServed = answer?.status === 200;
    this.requests.push({ sentMs, answeredMs: performance.now(), isServed });
    return isServed;
  }
}
