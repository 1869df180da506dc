import type { ComposeContext } from '../context.ts';
import { usageOf, wasIdle } from '../trial/usage.ts';

/** A start that takes less than this is never sampled. */
const SAMPLE_MS = 2_500;

/** Measures for how long a starting project, and the website that it waits for, have used almost no CPU. */
export class Idleness {
  idleMs = 0;
  websiteIdleMs = 0;
  readonly #context: ComposeContext;
  readonly #project: string;
  #website: string | undefined;
  #sample: Awaited<ReturnType<typeof usageOf>> = [];
  #sampledAtMs: number;

  constructor(context: ComposeContext, project: string) {
    this.#context = context;
    this.#project = project;
    this.#sampledAtMs = context.clock.monotonicMs();
  }

  /** Takes a sample if one is due. `website` names a service. */
  async look(website: string | undefined): Promise<void> {
    if (website !== this.#website) [this.#website, this.websiteIdleMs] = [website, 0];
    const nowMs = this.#context.clock.monotonicMs();
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs < SAMPLE_MS) return;
    const [before, after] = [this.#sample, await usageOf(this.#context, this.#project)];
    const ofWebsite = after.filter(({ service }) => service === this.#website);
    this.idleMs = wasIdle(before, after, elapsedMs) ? this.idleMs + elapsedMs : 0;
    this.websiteIdleMs = wasIdle(before, ofWebsite, elapsedMs) ? this.websiteIdleMs + elapsedMs : 0;
    [this.#sample, this.#sampledAtMs] = [after, nowMs];
  }
}
