// @ts-check

/** @typedef {{ passed: number, failed: number, skipped: number, failures?: string[] }} Tally */

/**
 * @typedef {object} Job
 * @property {string} name
 * @property {string} suite
 * @property {'program' | 'tests' | 'proof'} kind
 * @property {import('./suites.mjs').Tier} tier
 * @property {readonly string[]} files Its test files, or the file of its proof.
 * @property {boolean} alone Begins when all before it have ended, and ends before any other begins.
 * @property {readonly string[]} uses What no other job may use meanwhile.
 * @property {() => Promise<Tally>} run
 */

/**
 * The job that may start now, if any. One that would use what is in use is passed over until that is free.
 * Proofs put their servers under load, so they get at most half of the places.
 *
 * @type {(waiting: readonly Job[], running: readonly Job[], atOnce: number) => Job | undefined}
 */
export function nextJob(waiting, running, atOnce) {
  if (running.length >= atOnce) return undefined;
  const proofs = running.filter(({ kind }) => kind === 'proof').length;
  /** @param {Job} job */
  const fits = (job) => {
    if (job.kind === 'proof' && proofs >= atOnce / 2) return false;
    return running.every((other) => !job.alone && !other.alone && !other.uses.some((one) => job.uses.includes(one)));
  };
  const first = waiting.find((job) => job.alone || fits(job));
  return first !== undefined && fits(first) ? first : undefined;
}

/**
 * Runs jobs in their order, some at once.
 *
 * @param {readonly Job[]} jobs
 * @param {number} atOnce
 * @param {(job: Job) => Promise<void>} run
 */
export async function runJobs(jobs, atOnce, run) {
  const waiting = [...jobs];
  /** @type {Map<Job, Promise<unknown>>} */
  const running = new Map();
  while (waiting.length + running.size > 0) {
    const chosen = nextJob(waiting, [...running.keys()], atOnce);
    if (chosen === undefined) {
      await Promise.race(running.values());
      continue;
    }
    waiting.splice(waiting.indexOf(chosen), 1);
    running.set(
      chosen,
      run(chosen).then(() => running.delete(chosen)),
    );
  }
}
