import { Worker } from 'node:worker_threads';
import { inPostgres } from './postgres-seeds.ts';
import { run } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { withStages } from './staging-seeds.ts';
import { NOTHING, type SeedTally, tallyOf, together } from './tally.ts';

/** A worker reports its results after this many seeds. */
const BATCH = 16;
/** The limit on violations reported for one seed. */
const TOLD_LIMIT = 5;
/** Nearly everything that a run allocates dies with the run, so a large young generation makes collections rare. */
const YOUNG_GENERATION_MB = 192;
/** Indexes in the shared memory: the next seed, and the stop flag. */
const [TAKEN, STOPPED] = [0, 1];

export interface Range {
  readonly from: number;
  readonly seeds: number;
}

export interface Failing {
  readonly seed: number;
  readonly told: readonly string[];
}

/** A worker's input. It takes one seed after another until none is left. */
export interface Share extends Range {
  readonly shared: SharedArrayBuffer;
}

/** What a worker reports. */
export type Told = { readonly tally: SeedTally } | { readonly failing: Failing };

/**
 * Runs the scenarios of a range of seeds in workers. `done` resolves when all have run, or when each worker has
 * finished its current seed after `stop`. It rejects if a worker dies.
 */
export function runSeeds(
  range: Range,
  workers: number,
  onTold: (told: Told) => void,
): { readonly done: Promise<void>; readonly stop: () => void } {
  const shared = new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT);
  const share: Share = { ...range, shared };
  const each = Array.from({ length: Math.min(workers, range.seeds) }, () => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), {
      workerData: share,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    worker.on('message', onTold);
    return new Promise<void>((resolve, reject) => {
      worker.once('error', reject);
      worker.once('exit', (code) => (code === 0 ? resolve() : reject(new Error(`a worker ended with ${code}`))));
    });
  });
  return {
    done: Promise.all(each).then(() => undefined),
    stop: () => void Atomics.store(new Int32Array(shared), STOPPED, 1),
  };
}

/** The loop of one worker. */
export async function work({ from, seeds, shared }: Share, tell: (told: Told) => void): Promise<void> {
  const memory = new Int32Array(shared);
  let tally = NOTHING;
  while (Atomics.load(memory, STOPPED) === 0) {
    const index = Atomics.add(memory, TAKEN, 1);
    if (index >= seeds) break;
    const { told, of } = await judged(from + index);
    tally = together(tally, of);
    if (told.length > 0) tell({ failing: { seed: from + index, told } });
    if (tally.seeds < BATCH) continue;
    tell({ tally });
    tally = NOTHING;
  }
  tell({ tally });
}

/** A simulation that throws counts as failed, so every seed gets a verdict. */
async function judged(seed: number): Promise<{ readonly told: readonly string[]; readonly of: SeedTally }> {
  try {
    const report = await run(inPostgres(withStages(scenarioOf(seed))));
    const told = report.violations.slice(0, TOLD_LIMIT).map(({ of, atMs, detail }) => `${of} at ${atMs} ms: ${detail}`);
    return { told, of: tallyOf(report) };
  } catch (fault) {
    return {
      told: [fault instanceof Error ? (fault.stack ?? fault.message) : String(fault)],
      of: { ...NOTHING, seeds: 1 },
    };
  }
}
