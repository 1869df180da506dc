import type { ExternalProbe } from '@idunn/config';
import type { FleetPorts } from '../../ports/engine-ports.ts';

/** How long a healthy probe result stays valid at a gate. */
const HEALTHY_FOR_MS = 2_000;
/** An address is probed at most this often. */
const PROBE_INTERVAL_MS = 400;
const CACHE_LIMIT = 1_024;

interface Answer {
  /** `null` if the provider is healthy. */
  readonly why: string | null;
  readonly atMs: number;
}

/** Probes providers outside the fleet on demand, with at most one probe in flight per address. */
export class ExternalProbes {
  readonly #ports: Pick<FleetPorts, 'clock' | 'probe'>;
  readonly #answers = new Map<string, Answer>();
  readonly #running = new Map<string, Promise<string | null>>();

  constructor(ports: Pick<FleetPorts, 'clock' | 'probe'>) {
    this.#ports = ports;
  }

  /** Why the provider is unhealthy according to a fresh probe, or `null` if it is healthy. */
  async ask(probe: ExternalProbe): Promise<string | null> {
    const key = JSON.stringify(probe);
    const cached = this.#answers.get(key);
    if (cached !== undefined && this.#ageOf(cached) < PROBE_INTERVAL_MS) return cached.why;
    const running = this.#running.get(key) ?? this.#run(key, probe).finally(() => this.#running.delete(key));
    this.#running.set(key, running);
    return running;
  }

  /** Non-blocking `ask`, so that an unresponsive host stalls no actor. Calls `onAnswer` when a new result arrives. */
  peek(probe: ExternalProbe, onAnswer: () => void): string | null {
    const cached = this.#answers.get(JSON.stringify(probe));
    const lastFailure = cached?.why ?? null;
    const ageMs = this.#ageOf(cached);
    if (ageMs >= PROBE_INTERVAL_MS) void this.ask(probe).then(onAnswer);
    // A failure counts until the next result arrives, whereas a healthy result expires.
    return lastFailure ?? (ageMs < HEALTHY_FOR_MS ? null : 'its probe has not answered yet');
  }

  #ageOf(known: Answer | undefined): number {
    return this.#ports.clock.monotonicMs() - (known?.atMs ?? -Infinity);
  }

  async #run(key: string, probe: ExternalProbe): Promise<string | null> {
    const { clock } = this.#ports;
    const why = await (this.#ports.probe?.(probe).catch(String) ?? 'this engine cannot probe');
    if (this.#answers.size >= CACHE_LIMIT) this.#answers.clear();
    this.#answers.set(key, { why, atMs: clock.monotonicMs() });
    return why;
  }
}
