import type { WorkloadPort } from '@idunn/authority';
import { type Clock, type Digest, ok } from '@idunn/kernel';

/** How long the result of a rehearsal is reused. */
const VALID_MS = 3_600_000;

/** Releases that an adoption rehearsed in advance, so that their deployment need not rehearse during the downtime. */
export class Rehearsed {
  readonly #clock: Clock;
  readonly #byTarget = new Map<string, { readonly release: Digest; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(target: string, release: Digest): void {
    this.#byTarget.set(target, { release, untilMs: this.#clock.monotonicMs() + VALID_MS });
  }

  /** Wraps the driver, so that it skips each of those rehearsals once. */
  over<Port extends WorkloadPort>(workload: Port): Port {
    const rehearse: WorkloadPort['rehearse'] = async (request, ...rest) => {
      const done = this.#byTarget.get(request.target);
      this.#byTarget.delete(request.target);
      const stands = done?.release === request.release && this.#clock.monotonicMs() < done.untilMs;
      return stands ? ok('passed') : workload.rehearse(request, ...rest);
    };
    return { ...workload, rehearse };
  }
}
