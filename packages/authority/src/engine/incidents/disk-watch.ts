import { catalogue, type Refusal } from '@idunn/kernel';
import type { Persist, Wait } from '../../decisions/steps/decision.ts';
import type { FleetPorts } from '../../ports/engine-ports.ts';

const LOOK_EVERY_MS = 10_000;
const { remedy: FREE_SPACE } = catalogue['disk-full'];

/**
 * Puts the advice to free space before a remedy. The remedy for an unreachable observer is dropped: the observer exits
 * when it cannot write its records, and a restart does not help.
 */
const withFreeSpace = (remedy: string): string =>
  [FREE_SPACE, catalogue['observer-unreachable'].remedy].includes(remedy)
    ? FREE_SPACE
    : `${FREE_SPACE} Apart from that: ${remedy}`;

/**
 * Each of Idunn's programs fails differently on a full disk. So the engine checks the disks after any failure, and
 * reports the cause with the symptom. No decision depends on this check.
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

  /** A clause that names the disk found full by the last check. */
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

  /** Runs one check at a time, so that a hung disk blocks only one thread of the process. */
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

  /** Keeps the refusal code, because decisions and scripts depend on it. */
  #explain(why: Refusal): Refusal {
    const { full } = this;
    if (full === null || why.reason.includes(full)) return why;
    return { ...why, reason: `${why.reason} Meanwhile ${full}.`, remedy: withFreeSpace(why.remedy) };
  }

  /**
   * Adds the full disk to the failure when it is recorded, because the transaction may end only after space was freed.
   */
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
    return {
      ...wait,
      what: `${wait.what.replace(/\.$/, '')}; ${full}`,
      remedy: withFreeSpace(wait.remedy),
      endsAlone: false,
      hasFault: true,
    };
  }
}
