// @ts-check
import { declaredTests } from './test-files.mjs';

/** @typedef {import('./run-jobs.mjs').Job} Job */
/** @typedef {import('./run-jobs.mjs').Tally} Tally */

/** @type {(tallies: Iterable<Tally>) => Tally} */
export const sumOf = (tallies) =>
  [...tallies].reduce(
    (sum, { passed, failed, skipped }) => ({
      passed: sum.passed + passed,
      failed: sum.failed + failed,
      skipped: sum.skipped + skipped,
    }),
    { passed: 0, failed: 0, skipped: 0 },
  );

/** @param {Tally} tally */
export const countsLine = ({ passed, failed, skipped }) => `${passed} passed, ${failed} failed, ${skipped} skipped`;

/**
 * A machine may be slow or busy, so a run over its budget gets a warning and does not fail.
 *
 * @type {(name: string, tookS: number, budgetS: number) => string}
 */
export function timeLine(name, tookS, budgetS) {
  const took = `${name.padEnd(24)} ${tookS.toFixed(1).padStart(7)} s of ${String(budgetS).padStart(4)} s`;
  return tookS > budgetS ? `${took}   slower than it should be` : took;
}

/**
 * The last lines of a run. The very last one counts as skipped all that did not run, for whatever reason.
 *
 * @param {readonly Job[]} jobs All that exist, also those that nobody asked for.
 * @param {ReadonlyMap<string, Tally>} results By the name of each job that ended.
 * @param {number} errors Failures outside any job.
 */
export function closingLines(jobs, results, errors) {
  const total = sumOf(results.values());
  const left = jobs.filter(({ name }) => !results.has(name));
  const files = left.flatMap((job) => (job.kind === 'tests' ? job.files : []));
  const tests = declaredTests(files);
  const [proofs = 0, programs = 0] = ['proof', 'program'].map((kind) => left.filter((job) => job.kind === kind).length);
  const allProofs = jobs.filter(({ kind }) => kind === 'proof').length;
  const failed = [...results].flatMap(([name, { failed: count, failures = [] }]) =>
    count > 0 ? [`failed: ${name}`, ...failures.slice(0, 3).map((text) => `  ${text}`)] : [],
  );
  const leftWords =
    left.length === 0
      ? 'nothing'
      : `at least ${tests} tests in ${files.length} files, ${proofs} of ${allProofs} proofs, other checks: ${programs}`;
  return [
    ...failed,
    `skipped on this machine: ${total.skipped} tests and proofs`,
    `left to npm run verify -- --all: ${leftWords}`,
    countsLine({ ...total, failed: total.failed + errors, skipped: total.skipped + tests + proofs + programs }),
  ];
}
