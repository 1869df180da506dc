// @ts-check
import { isMeasured, secondsOf } from './durations.mjs';
import { nextJob } from './run-jobs.mjs';

/** @typedef {import('./run-jobs.mjs').Job} Job */
/** @typedef {import('./durations.mjs').Durations} Durations */
/** @typedef {{ index: number, count: number }} Shard `index` begins at 1. */
/** @typedef {{ jobs: readonly Job[], expectedS: number, unmeasured: number }} ShardPlan */

/** As on two cores. The plan must not depend on the machine that makes it. */
const PLANNED_AT_ONCE = 4;
/** With more, a shard would be shorter than its build. */
export const MOST_SHARDS = 64;

/** @param {number} count */
export const isShardCount = (count) => Number.isInteger(count) && count >= 1 && count <= MOST_SHARDS;

/** @type {(text: string) => Shard} */
export function parseShard(text) {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (isShardCount(count) && index >= 1 && index <= count) return { index, count };
  throw new Error(`--shard takes I/N, such as 2/12. I is from 1 to N, and N is at most ${MOST_SHARDS}.`);
}

/**
 * Divides the jobs among shards. Every shard has the build, and each other job is in exactly one: the longest job
 * first, into the shard that then ends soonest. The result depends only on the arguments.
 *
 * @type {(jobs: readonly Job[], durations: Durations, count: number) => ShardPlan[]}
 */
export function planShards(jobs, durations, count) {
  const seconds = new Map(jobs.map((job) => [job, secondsOf(job, durations)]));
  const lengthOf = (/** @type {Job} */ job) => seconds.get(job) ?? 0;
  const build = jobs.filter(({ suite }) => suite === 'build');
  // A job that runs alone takes every place, so those are divided first.
  const others = jobs
    .filter((job) => !build.includes(job))
    .toSorted((a, b) => Number(b.alone) - Number(a.alone) || lengthOf(b) - lengthOf(a) || (a.name < b.name ? -1 : 1));
  const shards = Array.from({ length: count }, () => [...build]);
  for (const job of others) {
    const endsS = shards.map((shard) => expectedSeconds([...shard, job], lengthOf));
    shards[endsS.indexOf(Math.min(...endsS))]?.push(job);
  }
  return shards.map((shard) => ({
    jobs: shard,
    expectedS: expectedSeconds(shard, lengthOf),
    unmeasured: shard.filter((job) => !isMeasured(job, durations)).length,
  }));
}

/**
 * How long `runJobs` takes for these jobs, on a simulated clock.
 *
 * @type {(jobs: readonly Job[], lengthOf: (job: Job) => number) => number}
 */
function expectedSeconds(jobs, lengthOf) {
  const waiting = [...jobs];
  /** @type {Map<Job, number>} */
  const endsS = new Map();
  let nowS = 0;
  while (waiting.length + endsS.size > 0) {
    const next = nextJob(waiting, [...endsS.keys()], PLANNED_AT_ONCE);
    if (next === undefined) {
      nowS = Math.min(...endsS.values());
      for (const [job, endS] of endsS) if (endS === nowS) endsS.delete(job);
    } else {
      waiting.splice(waiting.indexOf(next), 1);
      endsS.set(next, nowS + lengthOf(next));
    }
  }
  return nowS;
}

/** @param {ShardPlan} plan */
export const planLine = ({ jobs, expectedS, unmeasured }) =>
  `${jobs.length} jobs (${unmeasured} never measured), expected to take ${Math.ceil(expectedS / 60)} min on two cores`;
