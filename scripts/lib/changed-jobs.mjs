// @ts-check
import { importersOf, isOwnTest, nearestTests } from './nearest-tests.mjs';
import { jobsOf } from './run-suite.mjs';
import { SUITES } from './suites.mjs';
import { filesOf } from './test-files.mjs';

/** @typedef {import('./run-jobs.mjs').Job} Job */

/** How many of the nearest test files stand in for a missing own test, and how many run at most. */
const NEAREST = { insteadOfOwn: 3, most: 24 };
/** The tests of other suites start the bundled command, which takes half a minute to make. */
const WITHOUT_BUNDLE = ['unit', 'slow-unit', 'simulator'];

/**
 * The jobs of `verify --changed`. `optional` ones run as far as the time allows. `left` is the rest of `allJobs`,
 * for the count of what did not run.
 *
 * @param {readonly string[]} changed
 * @param {readonly string[]} files All of the repository.
 * @param {readonly Job[]} allJobs
 * @param {import('./run-suite.mjs').Missing} missing
 * @returns {{ required: Job[], optional: Job[], left: Job[] }}
 */
export function changedJobs(changed, files, allJobs, missing) {
  // Of several jobs for one file, the first counts.
  const byFile = new Map(allJobs.toReversed().flatMap((job) => job.files.map((file) => [file, job])));
  /** @param {string} test The house rules run as a whole. */
  const jobOf = (test) => (byFile.get(test)?.suite === 'house' ? undefined : byFile.get(test));
  const own = files.filter((test) => jobOf(test)?.kind === 'tests' && changed.some((file) => isOwnTest(test, file)));
  const near = nearestTests(changed, importersOf(files))
    .filter((test) => !own.includes(test) && jobOf(test)?.tier === 'verify')
    .filter((test) => WITHOUT_BUNDLE.includes(jobOf(test)?.suite ?? ''))
    .slice(0, NEAREST.most);
  const needsBundle = own.some((test) => !WITHOUT_BUNDLE.includes(jobOf(test)?.suite ?? ''));
  const always = changed.every((file) => own.some((test) => isOwnTest(test, file))) ? 0 : NEAREST.insteadOfOwn;
  /** @param {string} test */
  const testJobs = (test) => {
    const [, folder = '', name = ''] = /^(.*)\/(.*)\.test\.ts$/.exec(test) ?? [];
    const { alone = false, as, tests: groups = [] } = SUITES.find((suite) => suite.name === jobOf(test)?.suite) ?? {};
    const isBuilt = groups.some((group) => group.built && filesOf(group).includes(test));
    const tests = [
      { folder, only: [name], built: isBuilt, unbundled: !needsBundle, job: /** @type {const} */ ('file') },
    ];
    return jobsOf({ name: 'changed', alone, ...(as && { as }), tests }, missing);
  };
  const required = [
    ...allJobs.filter(({ suite }) => suite === 'build').slice(0, needsBundle ? undefined : 1),
    ...allJobs.filter(({ suite }) => suite === 'types' || suite === 'house'),
    ...[...own, ...near.slice(0, always)].flatMap(testJobs),
    ...jobsOf({ name: 'lint', programs: linters(changed.filter((file) => files.includes(file))) }, missing),
  ];
  const left = allJobs
    .filter((job) => !required.includes(job))
    .map((job) => ({ ...job, files: job.files.filter((file) => !own.includes(file) && !near.includes(file)) }));
  return { required, optional: near.slice(always).flatMap(testJobs), left };
}

/** @param {readonly string[]} files A linter whose settings changed reads every file. */
function linters(files) {
  const sources = files.filter((file) => /\.(?:[mc]?[jt]s|tsx)$/.test(file));
  const oxlint = files.includes('.oxlintrc.json') ? ['.'] : sources;
  const biome = files.includes('biome.json') ? ['.'] : files;
  return [
    ...(oxlint.length > 0 ? [['oxlint', '--deny-warnings', '--no-error-on-unmatched-pattern', ...oxlint]] : []),
    ...(biome.length > 0
      ? [['biome', 'check', '--no-errors-on-unmatched', '--files-ignore-unknown=true', ...biome]]
      : []),
  ];
}
