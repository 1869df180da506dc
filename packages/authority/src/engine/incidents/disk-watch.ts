import { catalogue, type Refusal } from '@idunn/kernel';
import type { Persist, Wait } from '../../decisions/steps/decision.ts';
import type { FleetPorts } from '../../ports/engine-ports.ts';

const LOOK_EVERY_MS = 10_000;
const { remedy: FREE_SPACE } = catalogue['disk-full'];

/** The observer ends when it cannot write its records, and a restart does not help. Other remedies may still apply. */
const withFreeSpace = (remedy: string): string =>
  [FREE_SPACE, catalogue['observer-unreachable'].remedy].includes(remedy)
    ? FREE_SPACE
    : `${FREE_SPACE} Apart from that: ${remedy}`;

/**
 * A full disk makes any of Idunn's programs fail in a way of its own. So the engine looks at the disks whenever
 * something fails, and names the cause beside the symptom. No decision depends on it.
 */
export class DiskWatch {
  readonly #ports: Pick<FleetPorts, 'fullDisk' | 'timers'>;
  readonly #changed: () => void;
  #full: string | null = null;
  #looking: Promise<void> | null = null;
  #cancel: (() => void) | null = null;

  constructor(ports: Pick<FleetPorts, 'fullDisk' | 'timers'>, changed: () => void) {
    this.#ports = ports;
    this.#changed = changed;
  }

  /** Which disk was full at the last look, as a clause. */
  get full(): string | null {
    return this.#full === null ? null : `the disk of ${this.#full} is full`;
  }

  start(): void {
    if (this.#ports.fullDisk === undefined) return;
    this.#cancel = this.#ports.timers.after(LOOK_EVERY_MS, () => this.start());
    void this.look();
  }

  stop(): void {
    this.#cancel?.();
  }

  /** One look at a time, so that a disk that hangs takes only one of the process's threads. */
  look(): Promise<void> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = null;
    });
    return this.#looking;
  }

  async #look(): Promise<void> {
    const full = (await this.#ports.fullDisk?.()) ?? null;
    if (full === this.#full) return;
    this.#full = full;
    this.#changed();
  }

  /** The code stays, because decisions and scripts depend on it. */
  #explain(why: Refusal): Refusal {
    const { full } = this;
    if (full === null || why.reason.includes(full)) return why;
    return { ...why, reason: `${why.reason} Meanwhile ${full}.`, remedy: withFreeSpace(why.remedy) };
  }

  /** A transaction records why it failed at once, and may end only after space was freed. */
  explainFailure(decision: Persist): Persist {
    const { state, result } = decision;
    if (this.#full === null) return decision;
    return {
      ...decision,
      state: 'why' in state ? { ...state, why: this.#explain(state.why) } : state,
      ...(result?.refusal && { result: { ...result, refusal: this.#explain(result.refusal) } }),
    };
  }

  explainWait(wait: Wait): Wait {
    const { full } = this;
    if (full === null) return wait;
    return { ...wait, what: `${wait.what.replace(/\.$/, '')}; ${full}`, remedy: withFreeSpace(wait.remedy) };
  }
}
