import type { Claim } from '../../proofs/lib/proof.ts';

/** One thing measured of one contender. Less is better, unless the name says otherwise. */
export interface Figure {
  /** Figures of one name are compared with the first of them, and share a plot. */
  readonly name: string;
  /** The contender: `Idunn`, `Nomad`. */
  readonly of: string;
  readonly unit: string;
  /** Makes the figure a point of a curve over the outcome's `axis`. */
  readonly size?: number;
  /** Every measurement; a count is one sample. */
  readonly samples: readonly number[];
}

export interface Outcome {
  readonly figures: readonly Figure[];
  /** What a `size` counts: `services`. */
  readonly axis?: string;
  /** Of the peers; the runner adds Node and the commit. */
  readonly versions?: Readonly<Record<string, string>>;
  /**
   * Sentences on what this run did, and on each peer that it left out. The method stands in
   * docs/contributing/benchmarks.md.
   */
  readonly conditions: readonly string[];
  /** Limits on the figures. If one is broken, the run prints its result and fails. */
  readonly claims?: readonly Claim[];
}

export interface Run {
  /** Does less, to show that it works. */
  readonly quick: boolean;
  /** Tells the person what is going on; not part of the result. */
  readonly note: (text: string) => void;
}

/** A file `NAME.bench.ts` anywhere in bench/ exports one as `benchmark`. */
export interface Benchmark {
  /** One line for the list. */
  readonly about: string;
  /** Runs only when it is named. */
  readonly onRequest?: true;
  /** Installs what it needs, before the machine is watched. Answers why this machine cannot run it, if so. */
  prepare?(): Promise<string | undefined> | string | undefined;
  /** Ends what it started, also at an interrupt (`withScope`). Throws when too little happened. */
  run(options: Run): Promise<Outcome>;
}

/** How long `act` takes, in milliseconds, so many times in a row. */
export async function timed(times: number, act: (round: number) => Promise<unknown>): Promise<readonly number[]> {
  const samples: number[] = [];
  for (let round = 0; round < times; round++) {
    const begunMs = performance.now();
    await act(round);
    samples.push(performance.now() - begunMs);
  }
  return samples;
}
