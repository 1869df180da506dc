// @ts-check
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { canOthersReadClone, NOBODY } from './open-clone.mjs';
import { PROOF_RUNNER, proofNames, whySkipped } from './proofs.mjs';
import { ROOT } from './root.mjs';
import { runProgram } from './run-program.mjs';
import { EXCLUSIVE, needsEveryCore, suitesFor } from './suites.mjs';
import { declaredTests, filesOf } from './test-files.mjs';

/** @typedef {import('./suites.mjs').Suite} Suite */
/** @typedef {import('./suites.mjs').Tests} Tests */
/** @typedef {import('./run-jobs.mjs').Job} Job */
/** @typedef {import('./run-jobs.mjs').Tally} Tally */
/** @typedef {readonly import('./debian-packages.mjs').DebianPackage[]} Missing */

const REPORTER = join(ROOT, 'scripts/lib/counting-reporter.mjs');
/** A test that waits for what never comes fails with its name, before its job is taken for stuck. */
const TEST_TIMEOUT_MS = 14 * 60_000;
/** The closing lines repeat this much of each failure, because a CI log is often cut to its end. */
const FAILURE_SUMMARY_LENGTH = 400;
const PROCESS_FOR_EACH = [
  '--test',
  '--test-concurrency=1',
  `--test-timeout=${TEST_TIMEOUT_MS}`,
  `--test-reporter=${REPORTER}`,
];
const IN_ONE_PROCESS = ['scripts/lib/run-in-one-process.mjs', String(TEST_TIMEOUT_MS)];
/** The compiled source, kept from one test process to the next; the sticky bit lets every user keep theirs. */
const COMPILED = join(ROOT, 'node_modules/.cache/compiled');
/** @type {Tally} */
const NOTHING = { passed: 0, failed: 0, skipped: 0 };

/**
 * Cuts a suite into jobs. A job prints at once what fails or is skipped.
 *
 * @param {Suite} suite
 * @param {Missing} missing
 * @returns {Job[]}
 */
export function jobsOf(suite, missing) {
  const { programs = [], tests = [], proofs, alone = false } = suite;
  /** @type {(what: string, job: Pick<Job, 'kind' | 'files' | 'run'>, tier: Job['tier'] | undefined) => Job} */
  const jobOf = (what, job, tier) => ({
    ...job,
    name: `${suite.name}: ${what}`,
    suite: suite.name,
    tier: tier ?? suite.tier ?? 'verify',
    alone: alone || needsEveryCore(job),
    uses: Object.entries(EXCLUSIVE).flatMap(([thing, users]) =>
      job.files.some((file) => users.test(file)) ? thing : [],
    ),
  });
  return [
    ...programs.map((argv) =>
      jobOf(argv.join(' '), { kind: 'program', files: [], run: () => runCheck(argv.join(' '), argv) }, undefined),
    ),
    ...tests.flatMap((some) =>
      groupsOf(some).map((files) =>
        jobOf(nameOf(files), { kind: 'tests', files, run: () => runTests(suite, some, files, missing) }, some.tier),
      ),
    ),
    ...(proofs === undefined ? [] : [...new Set([...Object.keys(proofs), ...proofNames()])]).map((name) => {
      const file = `proofs/${name}.proof.ts`;
      const run = async () =>
        hasPackages(file, missing)
          ? runCheck(`proof ${name}`, [...PROOF_RUNNER, name, '--quick'])
          : { ...NOTHING, skipped: 1 };
      return jobOf(name, { kind: 'proof', files: [file], run }, proofs?.[name]);
    }),
  ];
}

/** The same list on every machine. Root leaves a few of these jobs out, and has no others. */
export const jobsOfAnyUser = () => suitesFor({ isRoot: false }).flatMap((suite) => jobsOf(suite, []));

/** @param {Tests} tests Returns the files of each job. */
function groupsOf(tests) {
  const files = filesOf(tests);
  if (files.length === 0) throw new Error(`There are no tests in ${tests.folder}.`);
  /** @type {Record<Tests['job'], (file: string) => unknown>} */
  const keys = {
    file: (file) => file,
    directory: dirname,
    'one-process': (file) => files.indexOf(file) % (tests.parts ?? 1),
  };
  const keyOf = keys[tests.job];
  return [...new Set(files.map(keyOf))].map((key) => files.filter((file) => keyOf(file) === key));
}

/** @param {readonly string[]} files */
const nameOf = ([first = '', ...others]) => (others.length === 0 ? first : `${first} and ${others.length} more`);

/** @type {(file: string, missing: Missing) => boolean} Prints why the file is skipped, if it is. */
function hasPackages(file, missing) {
  const names = missing.filter(({ neededBy }) => neededBy?.test(file)).map((one) => one.package);
  if (names.length > 0) console.log(`skipped ${file}: it needs ${names.join(', ')}`);
  return names.length === 0;
}

/** @type {(name: string, argv: readonly string[]) => Promise<Tally>} One program that passes or fails as a whole. */
async function runCheck(name, argv) {
  const result = await runProgram(argv);
  if (result.ok) return { ...NOTHING, passed: 1 };
  const skipped = whySkipped(result.stdout);
  if (skipped !== undefined) {
    console.log(`skipped ${name}: ${skipped}`);
    return { ...NOTHING, skipped: 1 };
  }
  printFailure(name, result);
  return { ...NOTHING, failed: 1, failures: [result.output.replace(/\s+/g, ' ').slice(-FAILURE_SUMMARY_LENGTH)] };
}

/** @type {(suite: Suite, tests: Tests, files: readonly string[], missing: Missing) => Promise<Tally>} */
async function runTests(suite, { job, built, unbundled = false }, allFiles, missing) {
  const user = userOf(suite);
  if ('why' in user) console.log(`skipped ${suite.name} of ${nameOf(allFiles)}: ${user.why}`);
  const files = 'why' in user ? [] : allFiles.filter((file) => hasPackages(file, missing));
  const notRun = declaredTests(allFiles.filter((file) => !files.includes(file)));
  if ('why' in user || files.length === 0) return { ...NOTHING, skipped: notRun };

  const options = ['--conditions=source', '--require=./scripts/lib/untracked-promises.mjs'];
  if (built === true) options.push(`--import=./scripts/lib/built-modules.mjs${unbundled ? '?unbundled' : ''}`);
  options.push(...(job === 'one-process' ? IN_ONE_PROCESS : PROCESS_FOR_EACH));
  mkdirSync(COMPILED, { recursive: true });
  chmodSync(COMPILED, 0o1777);
  const environment = ['env', ...(unbundled ? ['--unset=IDUNN_E2E_COMMAND'] : []), `NODE_COMPILE_CACHE=${COMPILED}`];
  environment.push(...Object.entries(suite.variables ?? {}).map(([name, value]) => `${name}=${value}`));
  const result = await runProgram([...user.argv, ...environment, 'node', ...options, ...files]);
  const { passed, failed, skipped } = tallyOf(result);
  for (const line of new Set(result.stdout.match(/(?<=^#)skipped .*$/gm))) console.log(line);
  if (failed > 0) printFailure(`${suite.name}: ${nameOf(files)}`, result);
  const failures = (result.stdout.match(/^✖ .*(?:\n.*){0,3}/gm) ?? []).map((text) =>
    text.replace(/\s+/g, ' ').slice(0, FAILURE_SUMMARY_LENGTH),
  );
  return { passed, failed, skipped: skipped + notRun, ...(failed > 0 && { failures }) };
}

/** @type {(suite: Suite) => { argv: string[] } | { why: string }} What runs a program as the suite's user. */
function userOf({ as }) {
  if (as === undefined) return { argv: [] };
  if (process.getuid?.() !== 0) return { why: 'only root can run programs as other users' };
  if (!canOthersReadClone()) return { why: `other users cannot read ${ROOT}` };
  if (as === 'own-users') return { argv: ['env', 'IDUNN_E2E_USERS=own'] };
  const become = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', '--no-new-privs'];
  become.push('--inh-caps=-all', '--bounding-set=-all', '--');
  const home = mkdtempSync(join(tmpdir(), 'idunn-nobody-'));
  process.once('exit', () => rmSync(home, { recursive: true, force: true }));
  chownSync(home, NOBODY, NOBODY);
  return { argv: ['setpriv', ...become, 'env', `HOME=${home}`] };
}

/** @type {(name: string, result: { stuck: boolean, output: string }) => void} */
function printFailure(name, { stuck, output }) {
  console.log(`\n${name}: ${stuck ? 'printed nothing for minutes and was ended' : 'failed'}`);
  console.log(output.replace(/^#(?:(?:counts|skipped) .*)?\n/gm, '').trimEnd());
  console.log('');
}

/**
 * A runner that ended badly, or before it had counted, has failed even if it names no test.
 *
 * @type {(result: { ok: boolean, stdout: string }) => Tally}
 */
export function tallyOf({ ok, stdout }) {
  const line = stdout.split('\n').findLast((each) => each.startsWith('#counts '));
  if (line === undefined) return { ...NOTHING, failed: 1 };
  const counts = JSON.parse(line.slice('#counts '.length));
  return ok ? counts : { ...counts, failed: Math.max(1, counts.failed) };
}
