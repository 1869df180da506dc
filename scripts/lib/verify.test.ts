import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { closingLines } from './closing-lines.mjs';
import { installersFor } from './compiled-tools.mjs';
import { DEBIAN_PACKAGES } from './debian-packages.mjs';
import { openProgress } from './progress.mjs';
import { proofNames } from './proofs.mjs';
import { ROOT } from './root.mjs';
import { type Job, runJobs } from './run-jobs.mjs';
import { runProgram } from './run-program.mjs';
import { jobsOf, tallyOf } from './run-suite.mjs';
import { COVERED_BY, sliceOrder, startsNodes, topicOf } from './slice.mjs';
import { SUITES } from './suites.mjs';
import { declaredTests } from './test-files.mjs';

const jobs = SUITES.flatMap((suite) => jobsOf(suite, []));
const slow = jobs.filter(({ tier }) => tier === 'all');
const namesOf = (some: readonly Job[]) => some.map(({ name }) => name);
const PASSED = { passed: 1, failed: 0, skipped: 0 };

const tierOf = (name: string) => jobs.find((job) => job.name === name)?.tier;

test('every job has a name of its own, and every proof is a job', () => {
  assert.equal(new Set(namesOf(jobs)).size, jobs.length);
  assert.deepEqual(
    namesOf(jobs.filter(({ kind }) => kind === 'proof')).toSorted(),
    proofNames().map((name) => `proofs: ${name}`),
  );
});

test('the default runs every unit test that is not listed as slow, and one Compose project', () => {
  const filesIn = (some: readonly Job[]) =>
    new Set(some.flatMap(({ files }) => files).filter((file) => /^packages\/(?!simulator\/)/.test(file)));
  // The suite `postgres` starts a server for each case, in versions that Debian does not have. `tools` downloads.
  const units = jobs.filter(({ suite }) => !['postgres', 'tools', 'slow-unit'].includes(suite));
  assert.deepEqual(filesIn(jobs.filter(({ tier }) => tier === 'verify')), filesIn(units));
  assert.equal(tierOf('end-to-end: tests/e2e/compose-up.test.ts'), 'verify');
});

test('CI always tries the page, the way back, and a project’s rehearsal and restore on the newest Docker', () => {
  assert.equal(tierOf('proofs: page'), 'ci');
  assert.equal(tierOf('end-to-end: tests/e2e/way-back.test.ts'), 'ci');
  assert.equal(tierOf('newest-docker: tests/e2e/compose-protects.test.ts'), 'ci');
});

test('the tools that take minutes to compile are installed for their three proofs, and for no other job', () => {
  const needs = jobs.flatMap(({ name, tier, files }) =>
    installersFor(files).map((install) => `${name} (${tier}): ${install.name}`),
  );
  assert.deepEqual(needs, [
    'proofs: build-wine (all): installWineTools',
    'proofs: component (all): installWasmTools',
    'proofs: machine-wine (all): installWineTools',
  ]);
});

test('a change to the engine or the daemon brings tests of Compose projects into the slice', () => {
  for (const name of ['authority', 'daemon', 'host']) {
    const order = namesOf(sliceOrder(slow, [`packages/${name}/src/index.ts`], 'a'));
    assert.ok(order.slice(0, 12).filter((job) => job.includes('compose')).length > 1, name);
  }
});

test('the slice begins with a changed test, then with those named like a changed folder', () => {
  const changed = [
    'packages/drivers/src/runtime/nomad/manager.ts',
    'tests/e2e/tenants.test.ts',
    'docs/guides/region.md',
  ];
  const order = namesOf(sliceOrder(slow, changed, 'a'));
  assert.equal(order[0], 'end-to-end: tests/e2e/tenants.test.ts');
  for (const name of ['proofs: nomad', 'nomad: tests/e2e/machine-managers.test.ts and 3 more'])
    assert.ok(order.indexOf(name) < 4, name);
  assert.deepEqual(order.toSorted(), namesOf(slow).toSorted());
});

test('a changed file brings the slow unit tests beside it to the front', () => {
  const order = namesOf(sliceOrder(slow, ['packages/stores/src/adopt/fence.ts'], 'a'));
  assert.ok(order.indexOf('slow-unit: packages/stores/src/adopt/return-stores.test.ts') < 12);
});

test('a job runs alone if it starts Kubernetes nodes, and only in the slow tier', () => {
  const entering = jobs.filter(({ files }) =>
    files.some((file) => /lib\/enter\.ts/.test(readFileSync(join(ROOT, file), 'utf8'))),
  );
  assert.ok(entering.length > 0);
  assert.deepEqual(namesOf(entering.filter((job) => !(startsNodes(job) && job.alone && job.tier === 'all'))), []);
});

test('a changed package brings the jobs that cover it to the front', () => {
  const order = namesOf(sliceOrder(slow, ['packages/ladder/src/index.ts'], 'a'));
  // The front grows with the ladder's tests, and each third place goes to the rotating share.
  const front = 1.5 * order.filter((name) => /ladder|bundles|guard|libraries/.test(name)).length;
  for (const name of ['proofs: bundles', 'proofs: guard']) assert.ok(order.indexOf(name) < front, name);
});

test('whatever has changed, each job is early in the slice of some commit, and a commit has one order', () => {
  const changed = ['packages/router/src/main.ts'];
  const early = Array.from({ length: 400 }, (_, commit) => sliceOrder(slow, changed, `${commit}`).slice(0, 36));
  assert.equal(new Set(early.flat()).size, slow.length);
  assert.deepEqual(namesOf(sliceOrder(slow, changed, '0').slice(0, 36)), namesOf(early[0] ?? []));
});

test('each package is covered by jobs that exist, and each Debian package is needed by files that exist', () => {
  assert.deepEqual(Object.keys(COVERED_BY), readdirSync(join(ROOT, 'packages')).toSorted());
  const files = jobs.flatMap((job) => job.files);
  const topics = new Set([...files.map(topicOf), ...jobs.map(({ suite }) => suite)]);
  const unknown = Object.values(COVERED_BY).flatMap((row) => row.split(' ').filter((topic) => !topics.has(topic)));
  assert.deepEqual(unknown, []);
  assert.deepEqual(
    DEBIAN_PACKAGES.filter(({ neededBy }) => neededBy !== undefined && !files.some((file) => neededBy.test(file))),
    [],
  );
});

test('a file that needs a missing package does not run, and its tests count as skipped', async (t) => {
  const log = t.mock.method(console, 'log', () => {});
  const missing = [{ package: 'absent', program: 'absent', because: '', neededBy: /telemetry/ }];
  const suite = { name: 'one', tests: [{ folder: 'tests/e2e', job: 'file' as const, only: ['telemetry'] }] };
  const tally = await jobsOf(suite, missing)[0]?.run();
  assert.deepEqual([tally?.passed, tally?.failed], [0, 0]);
  assert.ok((tally?.skipped ?? 0) > 2, 'each test counts, not the file');
  assert.deepEqual(log.mock.calls[0]?.arguments, ['skipped tests/e2e/telemetry.test.ts: it needs absent']);
});

test('a skipped suite counts as skipped', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-suite-'));
  const file = join(directory.path, 'skipped.test.mjs');
  writeFileSync(file, "import { describe } from 'node:test'; describe('one', { skip: 'no root' }, () => {});");
  const runner = [join(ROOT, 'scripts/lib/run-in-one-process.mjs'), '60000', file];
  const { stdout } = spawnSync(process.execPath, runner, { encoding: 'utf8', env: {} });
  assert.match(stdout, /^#counts \{"passed":0,"failed":0,"skipped":1\}$/m);
});

test('a runner that exits with 0 before it has counted has failed, and so has one that ends badly after it', () => {
  const counts = `#counts ${JSON.stringify(PASSED)}\n`;
  assert.deepEqual(tallyOf({ ok: true, stdout: counts }), PASSED);
  assert.equal(tallyOf({ ok: true, stdout: '#\n' }).failed, 1);
  assert.equal(tallyOf({ ok: false, stdout: counts }).failed, 1);
});

test('a job ends although a process that it left behind holds its output open', async () => {
  const { ok, stdout } = await runProgram(['sh', '-c', 'setsid sleep 600 & echo $!']);
  // This throws if the process has ended.
  process.kill(Number(stdout), 'SIGKILL');
  assert.ok(ok);
});

test('the closing lines count what was skipped and what was left, and name what failed', () => {
  const some = ['lint: biome check .', 'proofs: page', 'proofs: wire', 'end-to-end: tests/e2e/tenants.test.ts'];
  const four = jobs.filter(({ name }) => some.includes(name));
  const tests = declaredTests(['tests/e2e/tenants.test.ts']);
  const results = new Map([['proofs: page', { passed: 5, failed: 1, skipped: 2, failures: ['✖ why'] }]]);
  assert.deepEqual(closingLines(four, results, 0), [
    'failed: proofs: page',
    '  ✖ why',
    'skipped on this machine: 2 tests and proofs',
    `left to npm run verify -- --all: at least ${tests} tests in 1 files, 1 of 2 proofs, other checks: 1`,
    `5 passed, 1 failed, ${tests + 4} skipped`,
  ]);
  assert.deepEqual(closingLines(four, new Map(some.map((name) => [name, PASSED])), 1).slice(1), [
    'left to npm run verify -- --all: nothing',
    '4 passed, 1 failed, 0 skipped',
  ]);
});

test('a later run takes over only what passed, and only for the same sources', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-progress-'));
  const file = join(directory.path, 'cache/progress.json');
  const first = openProgress(file, 'sources');
  first.record('passed', { ...PASSED, tookS: 1 });
  first.record('failed', { passed: 3, failed: 1, skipped: 0, tookS: 1 });
  first.record('skipped', { passed: 3, failed: 0, skipped: 1, tookS: 1 });
  openProgress(file, 'sources').record('later', { ...PASSED, tookS: 2 });
  assert.deepEqual([...openProgress(file, 'sources').earlier.keys()], ['passed', 'later']);
  assert.equal(openProgress(file, 'other sources').earlier.size, 0);
  writeFileSync(file, '');
  assert.equal(openProgress(file, 'sources').earlier.size, 0);
});

test('jobs fill their places, proofs take at most half, and no two share what exists once', async () => {
  const running = new Set<Job>();
  const seen: Job[][] = [];
  await runJobs(jobs, 4, async (job) => {
    seen.push([...running.add(job)]);
    await nextTurn();
    running.delete(job);
  });
  assert.equal(seen.length, jobs.length);
  assert.equal(Math.max(...seen.map((together) => together.length)), 4);
  assert.equal(Math.max(...seen.map((together) => together.filter(({ kind }) => kind === 'proof').length)), 2);
  for (const together of seen) {
    const used = together.flatMap(({ uses }) => uses);
    assert.equal(new Set(used).size, used.length);
    assert.ok(together.length === 1 || !together.some(({ alone }) => alone));
  }
});

test('wrong words end verify before it does anything, with the usage', () => {
  for (const words of [
    ['nothing'],
    ['--al'],
    ['--all', 'lint'],
    ['--restart'],
    ['--shard', '1/2'],
    ['--ci', '--since', 'no-such'],
  ]) {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['scripts/verify.mjs', ...words], {
      cwd: ROOT,
      encoding: 'utf8',
    });
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr, /^usage: npm run verify/m);
  }
});
