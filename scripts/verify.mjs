// Runs all that CI runs: `npm run verify`, or `npm run verify -- SUITE…` for some of it. Plain JavaScript, so that the
// machine's own Node (20 or newer) can bring everything else. The last line is `N passed, N failed, N skipped`.

import { availableParallelism } from 'node:os';
import {
  installDebianPackages,
  installDependencies,
  installNomad,
  installRegionTools,
  requireTools,
} from './lib/preparation.mjs';
import { TESTED_COMMAND } from './lib/root.mjs';
import { runJobs } from './lib/run-jobs.mjs';
import { endAll } from './lib/run-program.mjs';
import { jobsOf, requireEveryTest } from './lib/run-suite.mjs';
import { SUITES, WHOLE_BUDGET_S } from './lib/suites.mjs';

/** Most jobs wait for processes and disks half of their time. */
const JOBS_AT_ONCE = Math.min(2 * availableParallelism(), 8);
const SLOWEST_SHOWN = 10;

const begun = performance.now();
const elapsedS = () => (performance.now() - begun) / 1000;

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    endAll();
    process.exit(1);
  });
}

/** @type {{ name: string, tookS: number }[]} */
const ended = [];
const names = process.argv.slice(2);
const total = { passed: 0, failed: 0, skipped: 0, ran: 0 };
try {
  await verify(chosenSuites());
} catch (error) {
  endAll();
  total.failed += 1;
  console.error(error.message);
}
// A run of everything in which no test ran has shown nothing; of chosen suites any check will do.
const shown = names.length === 0 ? total.ran : total.passed;
if (shown === 0) console.log('Nothing was shown, and that is a failure.');
process.exitCode = total.failed === 0 && shown > 0 ? 0 : 1;
console.log(countsOf(total));

function chosenSuites() {
  const unknown = names.find((name) => !SUITES.some((suite) => suite.name === name));
  if (unknown !== undefined) {
    throw new Error(`There is no suite ${unknown}; there are ${SUITES.map((suite) => suite.name).join(', ')}.`);
  }
  // Tests run built files, which must be of these sources.
  return SUITES.filter(({ name }) => names.length === 0 || name === 'build' || names.includes(name));
}

async function verify(suites) {
  requireEveryTest(SUITES);
  requireTools();
  installDependencies();
  installDebianPackages();
  installRegionTools();
  installNomad();
  process.env.IDUNN_E2E_COMMAND = TESTED_COMMAND;
  await runJobs(suites.flatMap(reportingJobs), JOBS_AT_ONCE);
  console.log('the slowest jobs:');
  for (const { name, tookS } of ended.toSorted((one, other) => other.tookS - one.tookS).slice(0, SLOWEST_SHOWN)) {
    console.log(`${tookS.toFixed(1).padStart(9)} s  ${name}`);
  }
  console.log(tookOf('all', elapsedS(), WHOLE_BUDGET_S));
}

/** The jobs of a suite; the last one to end prints its line. */
function reportingJobs(suite) {
  const tally = { passed: 0, failed: 0, skipped: 0, ran: 0 };
  const jobs = jobsOf(suite, tally);
  let left = jobs.length;
  let tookS = 0;
  return jobs.map((job) => ({
    ...job,
    async run() {
      const startedS = elapsedS();
      await job.run();
      const jobS = elapsedS() - startedS;
      ended.push({ name: job.name, tookS: jobS });
      tookS += jobS;
      if (--left > 0) return;
      console.log(`${tookOf(suite.name, tookS, suite.budgetS)}   ${countsOf(tally)}`);
      for (const name of Object.keys(total)) total[name] += tally[name];
    },
  }));
}

function countsOf({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}

/** A machine may be slow or busy, so that a budget that is passed is told and fails nothing. */
function tookOf(name, tookS, budgetS) {
  const took = `${name.padEnd(24)} ${tookS.toFixed(1).padStart(7)} s of ${String(budgetS).padStart(4)} s`;
  return tookS > budgetS ? `${took}   slower than it should be` : took;
}
