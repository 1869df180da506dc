import type { WorkloadPort } from '@idunn/authority';
import { type Clock, type Digest, ok } from '@idunn/kernel';

/** How long a rehearsal stands in for the next one, in milliseconds. */
const VALID_MS = 3_600_000;

/** Releases that an adoption has rehearsed while the unit served. Their deployment does not repeat that without it. */
export class Rehearsed {
  readonly #clock: Clock;
  readonly #byTarget = new Map<string, { readonly release: Digest; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(target: string, release: Digest): void {
    this.#byTarget.set(target, { release, untilMs: this.#clock.monotonicMs() + VALID_MS });
  }

  /** The same driver, which skips each such rehearsal once. */
  over<Port extends WorkloadPort>(workload: Port): Port {
    const rehearse: WorkloadPort['rehearse'] = async (request, signal) => {
      const done = this.#byTarget.get(request.target);
      this.#byTarget.delete(request.target);
      const stands = done?.release === request.release && this.#clock.monotonicMs() < done.untilMs;
      return stands ? ok('passed') : workload.rehearse(request, signal);
    };
    return { ...workload, rehearse };
  }
}
