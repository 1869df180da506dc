import type { Counts } from './checkers/check.ts';
import { exploreRegion } from './explore/explore.ts';
import { WHOLE } from './explore/worlds.ts';
import { MUTANTS, runMutant } from './mutants.ts';
import { runRegion } from './run.ts';
import { scenarioOf } from './scenario.ts';

/** The limit on violations printed for one seed. */
const TOLD_LIMIT = 5;
/** The limit on failing seeds named in the last line. Each one was already printed. */
const NAMED_LIMIT = 100;
const PROGRESS_EVERY_S = 10;

export interface RegionCommand {
  readonly seeds: number;
  readonly from: number;
  readonly trace: boolean;
  readonly mutants: boolean;
  readonly explore: boolean;
  readonly commit: string;
}

/** `npm run simulate -- --region`. Prints one line of JSON last, and returns whether everything passed. */
export async function simulateRegion(command: RegionCommand): Promise<boolean> {
  const { isWell, ...figures } = command.mutants
    ? await runMutants()
    : command.explore
      ? everyState()
      : await seeds(command);
  const { user, system } = process.cpuUsage();
  const cpuSeconds = Math.round((user + system) / 10_000) / 100;
  console.log(JSON.stringify({ proof: 'simulate-region', commit: command.commit, ...figures, cpuSeconds }));
  return isWell;
}

type Figures = { readonly isWell: boolean } & Readonly<Record<string, unknown>>;

async function seeds({ seeds: wanted, from, trace, commit }: RegionCommand): Promise<Figures> {
  const sums: Record<keyof Counts, number> = { writes: 0, moves: 0, failovers: 0, reboots: 0, losses: 0 };
  const failing: number[] = [];
  const stop = new AbortController();
  let [done, violations, toldAtS] = [0, 0, process.uptime()];
  process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort());
  for (; done < wanted && !stop.signal.aborted; done += 1) {
    const seed = from + done;
    const scenario = scenarioOf(seed);
    if (trace) console.error(JSON.stringify(scenario));
    const report = await runRegion(scenario, trace ? { trace: console.error } : {});
    for (const key of Object.keys(sums) as (keyof Counts)[]) sums[key] += report[key];
    violations += report.violations.length;
    if (report.violations.length > 0) failing.push(seed);
    for (const { of, atMs, detail } of report.violations.slice(0, TOLD_LIMIT)) {
      const replay = `npm run simulate -- --region --seeds 1 --from ${seed} --trace`;
      console.error(`seed ${seed} at commit ${commit}: ${of} at ${atMs} ms: ${detail}; again with: ${replay}`);
    }
    // A simulation never yields to the event loop, so yield here to let signal handlers run.
    await new Promise(setImmediate);
    if (process.uptime() - toldAtS < PROGRESS_EVERY_S) continue;
    toldAtS = process.uptime();
    console.error(`${done + 1} of ${wanted} seeds, ${failing.length} failing`);
  }
  const failed = { violations, failed: failing.length, failing: failing.slice(0, NAMED_LIMIT) };
  return { isWell: violations === 0, from, stopped: stop.signal.aborted, seeds: done, ...sums, ...failed };
}

async function runMutants(): Promise<Figures> {
  let survived = 0;
  for (const mutant of MUTANTS) {
    const { caughtBy, isCaught } = await runMutant(mutant);
    if (!isCaught) survived += 1;
    const seenBy = caughtBy.join(' ') || 'nobody';
    console.log(`${isCaught ? 'caught' : 'SURVIVED'} ${mutant.breaks.padEnd(13)} ${mutant.name}: seen by ${seenBy}`);
  }
  return { isWell: survived === 0, mutants: MUTANTS.length, survived };
}

function everyState(): Figures {
  let [states, findings] = [0, 0];
  for (const budget of WHOLE) {
    const { finding, ...explored } = exploreRegion(budget);
    console.log(JSON.stringify({ ...budget, ...explored, whole: finding === null }));
    states += explored.states;
    if (finding === null) continue;
    findings += 1;
    console.error(`${finding.of}: ${finding.detail}\n  ${finding.trace.join('\n  ')}`);
  }
  return { isWell: findings === 0, worlds: WHOLE.length, states, findings };
}
