// @ts-check
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from './root.mjs';
import { startsNodes } from './slice.mjs';

/** @typedef {import('./run-jobs.mjs').Job} Job */
/** @typedef {Readonly<Record<string, number>>} Durations Measured seconds, by the key of each job. */
/** @typedef {{ name: string, seconds: number, verdict: string }} Timing */

export const DURATIONS_FILE = join(ROOT, 'scripts/durations.json');
/** One line of JSON for each job that `verify` has run in this clone. */
export const TIMINGS_FILE = join(ROOT, 'node_modules/.cache/verify/timings.jsonl');

/** Estimates for a job that was never measured. */
const DEFAULTS_S = { nodes: 150, proof: 150, program: 60, slowTests: 75, unit: 10 };

/** @param {string} name A job keeps its duration when it gains a file, or takes another seed. */
const keyOf = (name) => name.replace(/ and \d+ more$| --seed \d+$/, '');

/** @returns {Durations} */
export const readDurations = () => JSON.parse(readFileSync(DURATIONS_FILE, 'utf8'));

/** @type {(job: Job, durations: Durations) => boolean} */
export const isMeasured = ({ name }, durations) => keyOf(name) in durations;

/** @type {(job: Job, durations: Durations) => number} A test takes about as long on either Docker. */
export const secondsOf = (job, durations) =>
  durations[keyOf(job.name)] ?? durations[job.name.replace(/^newest-docker:/, 'end-to-end:')] ?? defaultSeconds(job);

/** @param {Job} job */
function defaultSeconds(job) {
  if (startsNodes(job)) return DEFAULTS_S.nodes;
  if (job.kind !== 'tests') return DEFAULTS_S[job.kind];
  return job.suite === 'unit' ? DEFAULTS_S.unit : DEFAULTS_S.slowTests;
}

/** @type {(name: string, result: import('./progress.mjs').Result) => void} */
export function noteTiming(name, { tookS, passed, failed, skipped }) {
  const verdict = failed > 0 ? 'failed' : skipped >= passed ? 'skipped' : 'ok';
  mkdirSync(dirname(TIMINGS_FILE), { recursive: true });
  appendFileSync(TIMINGS_FILE, `${JSON.stringify({ name, seconds: tookS, verdict })}\n`);
}

/**
 * Takes the last timing of each job, and drops the jobs that are gone. A job that failed or was mostly skipped has not
 * done its usual work, so that timing does not count.
 *
 * @type {(durations: Durations, timings: readonly Timing[], jobs: readonly Job[]) => Durations}
 */
export function mergeDurations(durations, timings, jobs) {
  const merged = new Map(Object.entries(durations));
  for (const { name, seconds, verdict } of timings) {
    if (verdict === 'ok') merged.set(keyOf(name), Math.ceil(seconds));
  }
  const keys = new Set(jobs.map(({ name }) => keyOf(name)));
  return Object.fromEntries([...merged].filter(([key]) => keys.has(key)).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
