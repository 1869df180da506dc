/**
 * @typedef {object} Job
 * @property {string} name
 * @property {() => Promise<void>} run
 * @property {boolean} alone Begins when all before it have ended, and ends before any other begins.
 * @property {readonly string[]} uses What no other job may use meanwhile.
 */

/**
 * Runs jobs in their order, some at once. One that would use what is in use is passed over until that is free.
 *
 * @param {readonly Job[]} jobs
 * @param {number} atOnce
 */
export async function runJobs(jobs, atOnce) {
  const waiting = [...jobs];
  /** @type {Map<Job, Promise<unknown>>} */
  const running = new Map();
  const fits = (job) =>
    [...running.keys()].every(
      (other) => !job.alone && !other.alone && !other.uses.some((one) => job.uses.includes(one)),
    );
  while (waiting.length + running.size > 0) {
    const chosen = waiting.find((job) => job.alone || fits(job));
    if (chosen === undefined || !fits(chosen) || running.size >= atOnce) {
      await Promise.race(running.values());
      continue;
    }
    waiting.splice(waiting.indexOf(chosen), 1);
    running.set(
      chosen,
      chosen.run().then(() => running.delete(chosen)),
    );
  }
}
