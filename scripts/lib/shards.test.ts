import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { currentCommit } from './checkout.mjs';
import { mergeDurations, readDurations, secondsOf } from './durations.mjs';
import { ROOT } from './root.mjs';
import type { Job } from './run-jobs.mjs';
import { jobsOfAnyUser } from './run-suite.mjs';
import { writeReport } from './shard-reports.mjs';
import { parseShard, planShards } from './shards.mjs';

const jobs = jobsOfAnyUser();
const namesOf = (some: readonly Job[]) => some.map(({ name }) => name);
const isBuild = ({ suite }: Job): boolean => suite === 'build';
const node = (...words: string[]) => spawnSync(process.execPath, words, { cwd: ROOT, encoding: 'utf8' });
const job = (name: string, traits: Partial<Job> = {}): Job => ({
  name,
  suite: 'unit',
  kind: 'tests',
  tier: 'all',
  files: [],
  alone: false,
  uses: [],
  run: () => assert.fail('a plan runs nothing'),
  ...traits,
});

test('every shard begins with the build, and each other job is in exactly one', () => {
  const build = jobs.filter(isBuild);
  for (const count of [1, 7, 64]) {
    const shards = planShards(jobs, readDurations(), count);
    for (const shard of shards) assert.deepEqual(shard.jobs.slice(0, build.length), build);
    assert.deepEqual(
      namesOf(shards.flatMap((shard) => shard.jobs.slice(build.length))).toSorted(),
      namesOf(jobs.filter((one) => !isBuild(one))).toSorted(),
    );
  }
});

test('root and an ordinary user divide the same jobs', () => {
  for (const uid of [0, 1_000]) {
    const list = `process.getuid = () => ${uid};
      const { jobsOfAnyUser } = await import('./scripts/lib/run-suite.mjs');
      console.log(JSON.stringify(jobsOfAnyUser().map(({ name }) => name)));`;
    assert.deepEqual(JSON.parse(node('--eval', list).stdout), namesOf(jobs));
  }
});

test('jobs that cannot run side by side add up, and are spread over the shards', () => {
  const durations = { a: 10, b: 10, c: 10, d: 10 };
  const expected = (traits: Partial<Job>, count: number): number[] => {
    const four = Object.keys(durations).map((name) => job(name, traits));
    return planShards(four, durations, count).map(({ expectedS }) => expectedS);
  };
  assert.deepEqual(expected({}, 1), [10]);
  assert.deepEqual(expected({ kind: 'proof' }, 1), [20]);
  assert.deepEqual(expected({ alone: true }, 2), [20, 20]);
  assert.deepEqual(expected({ uses: ['a port'] }, 2), [20, 20]);
});

test('the nightly matrix names every shard, and none is expected to take over 30 minutes', () => {
  const workflow = readFileSync(join(ROOT, '.github/workflows/nightly.yml'), 'utf8');
  const matrix = JSON.parse(/shard: (\[.+\])/.exec(workflow)?.[1] ?? '') as number[];
  for (const [at, { expectedS }] of planShards(jobs, readDurations(), matrix.length).entries()) {
    assert.equal(matrix[at], at + 1);
    assert.ok(expectedS <= 30 * 60, `shard ${at + 1} is expected to take ${expectedS} s: add one to the matrix`);
  }
});

test('a merge takes the last good timing, drops jobs that are gone, and leaves the others unmeasured', () => {
  const grown = job('a and 3 more');
  const some = [grown, job('b --seed 2'), job('failing'), job('kept')];
  const timings = [
    { name: 'a', seconds: 9, verdict: 'ok' },
    { name: 'a and 2 more', seconds: 4.2, verdict: 'ok' },
    { name: 'b --seed 1', seconds: 7, verdict: 'ok' },
    { name: 'failing', seconds: 1, verdict: 'failed' },
    { name: 'kept', seconds: 1, verdict: 'skipped' },
  ];
  const merged = mergeDurations({ a: 1, gone: 2, kept: 3 }, timings, some);
  assert.deepEqual(merged, { a: 5, b: 7, kept: 3 });
  assert.equal(secondsOf(grown, merged), 5);
  assert.equal(planShards(some, merged, 1)[0]?.unmeasured, 1);
});

test('a run in shards counts only if each has passed on this commit', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-shards-'));
  const good = { commit: currentCommit(), passed: 3, failed: 0, skipped: 0, tookS: 60 };
  const check = () => node('scripts/shards.mjs', '2', directory.path);
  writeReport(directory.path, parseShard('1/2'), good);
  writeReport(directory.path, parseShard('2/3'), good);
  assert.match(check().stdout, /has not run\n1 of 2 shards have passed/);
  for (const fault of [{ failed: 1 }, { commit: 'another' }, { commit: null }]) {
    writeReport(directory.path, parseShard('2/2'), { ...good, ...fault });
    assert.equal(check().status, 1, JSON.stringify(fault));
  }
  writeReport(directory.path, parseShard('2/2'), good);
  assert.equal(check().status, 0);
});

test('a shard that does not exist is refused', () => {
  for (const text of ['', '2', '0/2', '3/2', '1/0', '1/65', '1.5/2']) assert.throws(() => parseShard(text), /I\/N/);
});
