import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { PROOF_RUNNER, proofNames, whySkipped } from './proofs.mjs';
import { ROOT } from './root.mjs';
import { runProgram } from './run-program.mjs';
import { EXCLUSIVE } from './suites.mjs';

/**
 * What became of a suite. `ran` counts real tests, without builds and checks of form.
 *
 * @typedef {{ passed: number, failed: number, skipped: number, ran: number }} Tally
 */

const REPORTER = join(ROOT, 'scripts/lib/counting-reporter.mjs');
/** A test that waits for what never comes fails with its name, before its job is taken for stuck. */
const TEST_TIMEOUT_MS = 540_000;
const PROCESS_FOR_EACH = [
  '--test',
  '--test-concurrency=1',
  `--test-timeout=${TEST_TIMEOUT_MS}`,
  `--test-reporter=${REPORTER}`,
];
const IN_ONE_PROCESS = ['scripts/lib/run-in-one-process.mjs', String(TEST_TIMEOUT_MS)];
/** The compiled source, kept from one test process to the next; the sticky bit lets every user keep theirs. */
const COMPILED = join(ROOT, 'node_modules/.cache/compiled');

/**
 * Cuts a suite into jobs, which count into the tally. Whatever fails is told at once.
 *
 * @param {import('./suites.mjs').Suite} suite
 * @param {Tally} tally
 * @returns {import('./run-jobs.mjs').Job[]}
 */
export function jobsOf(suite, tally) {
  const { name, programs = [], tests = [], proofs, alone = false } = suite;
  const manner = mannerOf(suite);
  const job = (what, run, files = []) => ({
    name: `${name}: ${what}`,
    run,
    alone,
    uses: Object.keys(EXCLUSIVE).filter((what) => files.some((file) => EXCLUSIVE[what].test(file))),
  });
  if (manner === null) {
    tally.skipped = tests.flatMap(filesOf).length;
    const told = `${name}: ${tally.skipped} files skipped, since only root can run them so`;
    return [job('skipped', async () => console.log(told))];
  }
  return [
    ...programs.map((argv) => job(argv.join(' '), () => runCheck(tally, argv.join(' '), argv))),
    ...tests.flatMap((some) =>
      groupsOf(some).map((files) => job(nameOf(files), () => runTests(tally, some, files, manner), files)),
    ),
    ...(proofs === undefined ? [] : [job('quick forms', () => runProofs(tally, proofs.startWithinS * 1000))]),
  ];
}

/** Throws where a test would silently never run: its file is in no suite, or a suite names a file that is gone. */
export function requireEveryTest(suites) {
  const all = suites.flatMap(({ tests = [] }) => tests);
  const run = new Set(all.flatMap(filesOf));
  const named = all.flatMap(({ folder, only = [] }) => only.map((name) => `${folder}/${name}.test.ts`));
  const there = ['bench', 'examples', 'packages', 'proofs', 'scripts', 'tests'].flatMap(testFiles);
  const lost = [...named, ...there].filter((file) => !run.has(file));
  if (lost.length > 0) throw new Error(`No suite runs ${lost.join(', ')}; correct scripts/lib/suites.mjs.`);
}

/** The files of each job. */
function groupsOf(tests) {
  const files = filesOf(tests);
  if (files.length === 0) throw new Error(`There are no tests in ${tests.folder}.`);
  const partOf = (file) => files.indexOf(file) % (tests.parts ?? 1);
  const keyOf = { file: (file) => file, directory: dirname, 'one-process': partOf }[tests.job];
  return [...new Set(files.map(keyOf))].map((key) => files.filter((file) => keyOf(file) === key));
}

const nameOf = ([first, ...others]) => (others.length === 0 ? first : `${first} and ${others.length} more`);

/** One program that passes or fails as a whole. */
async function runCheck(tally, name, argv) {
  const result = await runProgram(argv);
  if (result.ok) {
    tally.passed += 1;
    return;
  }
  const skipped = whySkipped(result.stdout);
  if (skipped !== undefined) {
    tally.skipped += 1;
    console.log(`skipped ${name}: ${skipped}`);
    return;
  }
  tally.failed += 1;
  tell(name, result);
}

/** What is put before a test run so that it happens as the suite says; `null` where this user cannot. */
function mannerOf({ as }) {
  if (as === undefined) return [];
  if (process.getuid?.() !== 0) return null;
  if (as === 'own-users') return ['env', 'IDUNN_E2E_USERS=own'];
  const home = mkdtempSync(join(tmpdir(), 'idunn-nobody-'));
  process.once('exit', () => rmSync(home, { recursive: true, force: true }));
  chownSync(home, NOBODY, NOBODY);
  const become = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', '--no-new-privs'];
  return [...become, '--inh-caps=-all', '--bounding-set=-all', '--', 'env', `HOME=${home}`];
}

/** The ordinary user of every Debian. */
const NOBODY = 65_534;

/** The test files of a folder: those that are named, or all but what lies in certain folders. */
const filesOf = ({ folder, only, except = [] }) =>
  testFiles(folder)
    .filter((file) => only === undefined || only.some((name) => file === `${folder}/${name}.test.ts`))
    .filter((file) => !except.some((path) => file === path || file.startsWith(`${path}/`)));

async function runTests(tally, { job, built }, files, manner) {
  const options = ['--conditions=source', '--require=./scripts/lib/untracked-promises.mjs'];
  if (built === true) options.push('--import=./scripts/lib/built-modules.mjs');
  options.push(...(job === 'one-process' ? IN_ONE_PROCESS : PROCESS_FOR_EACH));
  mkdirSync(COMPILED, { recursive: true });
  chmodSync(COMPILED, 0o1777);
  const result = await runProgram([...manner, 'env', `NODE_COMPILE_CACHE=${COMPILED}`, 'node', ...options, ...files]);
  const counts = countsOf(result.stdout);
  tally.passed += counts.passed;
  tally.failed += counts.failed;
  tally.skipped += counts.skipped;
  tally.ran += counts.passed + counts.failed;
  for (const [, skipped] of result.stdout.matchAll(/^#(skipped .*)$/gm)) console.log(skipped);
  if (result.ok && counts.failed === 0) return;
  // A runner that ended badly without saying which test failed is a failure all the same.
  if (counts.failed === 0) tally.failed += 1;
  tell(`tests in ${files.length === 1 ? files[0] : dirname(files[0])}`, result);
}

/** Starts no further proof after a while, and names those that are left. */
async function runProofs(tally, startWithinMs) {
  const begun = performance.now();
  const names = await proofNames();
  while (names.length > 0 && performance.now() - begun < startWithinMs) {
    const name = names.shift();
    await runCheck(tally, `proof ${name}`, [...PROOF_RUNNER, name, '--quick']);
    tally.ran += 1;
  }
  if (names.length > 0) console.log(`proofs left for npm run proof -- --all --quick: ${names.join(', ')}`);
}

function tell(name, { stuck, output }) {
  console.log(`\n${name}: ${stuck ? 'printed nothing for minutes and was ended' : 'failed'}`);
  console.log(output.replace(/^#(?:(?:counts|skipped) .*)?\n/gm, '').trimEnd());
  console.log('');
}

function countsOf(stdout) {
  const line = stdout.split('\n').findLast((each) => each.startsWith('#counts '));
  return line === undefined ? { passed: 0, failed: 0, skipped: 0 } : JSON.parse(line.slice('#counts '.length));
}

/** The `*.test.ts` files under a folder, in order; none when it is not there. */
function testFiles(folder) {
  if (!existsSync(join(ROOT, folder))) return [];
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter((entry) => entry.name !== 'node_modules' && entry.name !== 'dist')
    .flatMap((entry) => {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) return testFiles(path);
      return entry.name.endsWith('.test.ts') ? [path] : [];
    })
    .toSorted((one, other) => (one < other ? -1 : 1));
}
