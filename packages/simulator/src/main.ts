import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { EXPLORATIONS } from './explore/all.ts';
import { explore } from './explore/graph.ts';
import { MUTANTS } from './mutants/all.ts';
import { runMutant } from './mutants/run-mutant.ts';
import { simulateRegion } from './region/command.ts';
import { type Failing, type Range, runSeeds } from './run-seeds.ts';
import { cellOf, printed, STRIKES } from './table.ts';
import { NOTHING, type SeedTally, together, total } from './tally.ts';

/**
 * `npm run simulate -- --seeds N --from S [--workers W] [--table] [--explore]` runs and checks the scenarios of N
 * seeds. `--table` adds every fault in every phase of every transaction kind. `--explore` adds every state of the small
 * worlds in `explore/all.ts`. It prints failing seeds as they occur, and its progress periodically. SIGINT stops it
 * with the results so far. It exits 1 on a violation, an empty cell or an unexplored state. `--mutants` runs the broken
 * variants instead, prints which checker caught each, and exits 1 if one survived. With `--region`, the seeds,
 * `--explore` and `--mutants` are those of a region, and `--trace` prints every event.
 */
const WORKERS_LIMIT = 64;
const SEEDS_LIMIT = 2 ** 30;
/** The limit on failing seeds named in the last line. Each one was already printed. */
const NAMED_LIMIT = 100;
const PROGRESS_EVERY_S = 10;

await main();

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string', default: '1000' },
      from: { type: 'string', default: '1' },
      workers: { type: 'string', default: '1' },
      table: { type: 'boolean', default: false },
      explore: { type: 'boolean', default: false },
      mutants: { type: 'boolean', default: false },
      region: { type: 'boolean', default: false },
      trace: { type: 'boolean', default: false },
    },
  });

  const [seeds, from, workers] = [Number(values.seeds), Number(values.from), Number(values.workers)];
  const areIntegers = [seeds, from, workers].every(Number.isSafeInteger);
  if (!areIntegers || seeds < 1 || seeds > SEEDS_LIMIT || from < 0 || workers < 1 || workers > WORKERS_LIMIT) {
    console.error(
      'usage: npm run simulate -- --seeds N --from S [--workers W] [--table] [--explore], with whole numbers; or --mutants',
    );
    process.exit(2);
  }
  // A region takes neither several workers nor `--table`, and only a region takes `--trace`.
  if (values.region ? workers > 1 || values.table : values.trace) {
    console.error('usage: npm run simulate -- --region [--seeds N] [--from S] [--trace]; or --explore, or --mutants');
    process.exit(2);
  }

  const commit = commitHere();
  if (values.region) {
    process.exitCode = (await simulateRegion({ ...values, seeds, from, commit })) ? 0 : 1;
    return;
  }
  if (values.mutants) return runMutants(commit);

  const { tally, failing, isStopped, cpuSeconds } = await allSeeds({ from, seeds }, workers, commit);
  const isTableWhole = !values.table || (await runTable());
  const isExplored = !values.explore || (await exploreAll());
  const transactions = total(tally.transactions);
  console.log(
    JSON.stringify({
      proof: 'simulate',
      commit,
      from,
      stopped: isStopped,
      ...tally,
      transactions,
      kinds: tally.transactions,
      failing: failing.named,
      failed: failing.count,
      cpuSeconds: Math.round(cpuSeconds * 100) / 100,
      transactionsPerCpuSecond: Math.round(transactions / cpuSeconds),
    }),
  );
  process.exitCode = failing.count > 0 || !isTableWhole || !isExplored ? 1 : 0;
}

interface SeedResults {
  readonly tally: SeedTally;
  readonly failing: { readonly count: number; readonly named: readonly number[] };
  readonly isStopped: boolean;
  readonly cpuSeconds: number;
}

async function allSeeds(range: Range, workers: number, commit: string): Promise<SeedResults> {
  const cpuAtStart = process.cpuUsage();
  let tally = NOTHING;
  let isStopped = false;
  let progressPrintedAtS = process.uptime();
  const failing = { count: 0, named: [] as number[] };
  const cpuSecondsSpent = (): number => {
    const { user, system } = process.cpuUsage(cpuAtStart);
    return (user + system) / 1_000_000;
  };

  const running = runSeeds(range, workers, (message) => {
    if ('failing' in message) {
      failing.count += 1;
      if (failing.named.length < NAMED_LIMIT) failing.named.push(message.failing.seed);
      return printFailure(message.failing, commit);
    }
    tally = together(tally, message.tally);
    if (process.uptime() - progressPrintedAtS < PROGRESS_EVERY_S) return;
    progressPrintedAtS = process.uptime();
    const perSecond = Math.round(total(tally.transactions) / cpuSecondsSpent());
    console.error(
      `${tally.seeds} of ${range.seeds} seeds, ${perSecond} transactions per CPU second, ${failing.count} failing`,
    );
  });

  const stop = (): void => {
    isStopped = true;
    running.stop();
  };
  process.once('SIGINT', stop).once('SIGTERM', stop);
  try {
    await running.done;
  } catch (fault) {
    console.error(`a worker is gone, and the seed that it had is not judged: ${String(fault)}`);
    failing.count += 1;
    running.stop();
  }
  return { tally, failing, isStopped, cpuSeconds: cpuSecondsSpent() };
}

function printFailure({ seed, told: violations }: Failing, commit: string): void {
  for (const violation of violations) {
    const replay = `npm run simulate -- --seeds 1 --from ${seed}`;
    console.error(`seed ${seed} at commit ${commit}: ${violation}; again with: ${replay}`);
  }
}

async function runTable(): Promise<boolean> {
  const cells = [];
  for (const strike of STRIKES) cells.push(await cellOf(strike));
  console.log(printed(cells));
  return cells.every((cell) => (cell.reached ? cell.violations.length === 0 : cell.because !== null));
}

/** Explores every small world in turn, and prints each finding with the steps that led to it. */
async function exploreAll(): Promise<boolean> {
  let isClean = true;
  for (const small of EXPLORATIONS) {
    const { findings, ...summary } = await explore(small);
    console.log(JSON.stringify({ ...summary, findings: findings.length }));
    for (const { of, detail, trace } of findings) console.error(`${of}: ${detail}\n  ${trace.join('\n  ')}`);
    isClean &&= summary.whole && findings.length === 0;
  }
  return isClean;
}

/** Runs every broken variant, and prints which checker caught it. */
async function runMutants(commit: string): Promise<void> {
  const results = [];
  for (const mutant of MUTANTS) {
    const result = await runMutant(mutant);
    results.push(result);
    const { name, invariant, caughtBy, scenario, survived } = result;
    const verdict = survived ? 'SURVIVED' : 'caught';
    console.log(`${verdict} ${invariant.padEnd(5)} ${name}: seen by ${caughtBy.join(' ') || 'nobody'}; ${scenario}`);
  }
  const survived = results.filter((result) => result.survived).length;
  console.log(JSON.stringify({ proof: 'simulate', commit, mutants: results.length, survived }));
  process.exitCode = survived > 0 ? 1 : 0;
}

/** The current commit. It is printed with a failing seed, so that a person can replay the seed on the same code. */
function commitHere(): string {
  const git = spawnSync('git', ['rev-parse', '--short=12', 'HEAD'], { encoding: 'utf8' });
  return git.status === 0 ? git.stdout.trim() : 'unknown';
}
