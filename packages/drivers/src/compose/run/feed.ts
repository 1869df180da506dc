import { createInterface } from 'node:readline';
import { type Outcome, parseJsonOrNull, pause } from '@idunn/kernel';
import { z } from 'zod';
import { call } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { LABEL } from '../names.ts';
import { containersOf, type ProjectContainer } from './engine-api.ts';

const RECONNECT_MS = 1_000;
const EVENTS = ['start', 'kill', 'die', 'destroy', 'health_status', 'unpause'];
const eventSchema = z.object({ Action: z.string(), Actor: z.object({ ID: z.string() }) });

type FeedContext = Pick<ComposeContext, 'engine' | 'timers' | 'clock'>;

/** Follows Docker's events about one placement, so that its containers are read again only after a change. */
export class ContainerFeed implements Disposable {
  /** Resolves once the first attempt to follow the events has an answer. */
  readonly opened: Promise<void>;
  readonly #context: FeedContext;
  readonly #placement: string;
  readonly #isChosen: Parameters<typeof containersOf>[2];
  readonly #closed = new AbortController();
  /** The containers whose latest run has been followed without a gap, each with whether it was sent a signal. */
  readonly #signalled = new Map<string, boolean>();
  #changed = new AbortController();
  #isConnected = false;
  #read: { readonly containers: Outcome<readonly ProjectContainer[]>; readonly atMs: number } | null = null;

  constructor(context: FeedContext, placement: string, isChosen?: (container: ProjectContainer) => boolean) {
    this.#isChosen = isChosen;
    this.#context = context;
    this.#placement = placement;
    const opened = Promise.withResolvers<void>();
    this.opened = opened.promise;
    void this.#follow(opened.resolve);
  }

  /** Returns the containers. Reuses the last reading if it is younger than `ageMs` and no event has come since. */
  async containers(ageMs: number): Promise<Outcome<readonly ProjectContainer[]>> {
    const atMs = this.#context.clock.monotonicMs();
    const isFresh = this.#read !== null && atMs - this.#read.atMs < ageMs && !this.#changed.signal.aborted;
    if (isFresh && this.#read?.containers.ok) return this.#read.containers;
    if (this.#changed.signal.aborted) this.#changed = new AbortController();
    const containers = await containersOf(this.#context, this.#placement, this.#isChosen);
    this.#read = { containers, atMs };
    for (const { id, isRunning } of containers.ok && this.#isConnected ? containers.value : []) {
      if (isRunning && !this.#signalled.has(id)) this.#signalled.set(id, false);
    }
    return containers;
  }

  /** Resolves after `ms`, or once something has changed since the containers were read. */
  changeWithin(ms: number, signal: AbortSignal): Promise<void> {
    return pause(this.#context.timers, ms, AbortSignal.any([signal, this.#changed.signal]));
  }

  /**
   * Whether a container was seen to exit without a signal. The exit code cannot tell: a stopped server exits with 0
   * too.
   */
  endedByItself(id: string): boolean {
    return this.#signalled.get(id) === false;
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  async #follow(opened: () => void): Promise<void> {
    const { signal } = this.#closed;
    const label = [`${LABEL.project}=${this.#placement}`];
    const query = { filters: JSON.stringify({ type: ['container'], label, event: EVENTS }) };
    while (!signal.aborted) {
      await call(this.#context.engine.socket, { method: 'GET', path: '/events', query, signal }, async (answer) => {
        this.#isConnected = true;
        this.#changed.abort();
        opened();
        const lines = createInterface({ input: answer }).on('line', (line) => this.#hear(line));
        lines.on('error', () => undefined); // The answer's `close` follows.
        await new Promise((resolve) => answer.on('error', resolve).on('close', resolve));
      });
      opened();
      if (this.#isConnected) this.#changed.abort();
      this.#isConnected = false;
      this.#signalled.clear();
      await pause(this.#context.timers, RECONNECT_MS, signal);
    }
  }

  #hear(line: string): void {
    const event = eventSchema.safeParse(parseJsonOrNull(line)).data;
    if (event?.Action === 'destroy') this.#signalled.delete(event.Actor.ID);
    if (event?.Action === 'start' || event?.Action === 'kill') {
      this.#signalled.set(event.Actor.ID, event.Action === 'kill');
    }
    this.#changed.abort();
  }
}
