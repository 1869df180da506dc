import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobStatus } from '@idunn/client';
import { jobRun, jobs, logLines, status } from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

/** The first time, `check` fails, and `slow` works until it is told to end and then exits with 0. */
const PROGRAM = `import { existsSync, writeFileSync } from 'node:fs';
const job = process.env.IDUNN_JOB;
const mark = process.argv[2] + '/' + job;
const isFirst = !existsSync(mark);
process.on('SIGTERM', () => process.exit(console.log('told') ?? 0));
console.log(job + ' runs');
if (isFirst) writeFileSync(mark, '');
if (isFirst && job === 'check') process.exit(3);
if (isFirst && (job === 'slow' || job === 'stuck')) setInterval(() => {}, 1000);
`;

const NEVER = 'schedule = "0 0 29 2 *"';
const declared = (id: string, more: string): string =>
  `\n[[job]]\nid = "${id}"\ninterpreter = "node"\npath = "src/job.mjs"\nargs = [{ slot = "state-root" }]\n${more}\n`;

test('scheduled jobs, and the logs of a target', async (t) => {
  const fleet = await makeFleet(t);
  const recipe = 'deployment/idunn/recipe.toml';
  const added = [
    declared('tick', 'schedule = "*/2 * * * * *"\ntime_zone = "Europe/Oslo"'),
    declared('check', NEVER),
    declared('slow', NEVER),
    declared('stuck', `${NEVER}\ntimeout_ms = 300`),
  ];
  const before = await readFile(join(fleet.repository, recipe), 'utf8');
  await fleet.commit({ 'src/job.mjs': PROGRAM, [recipe]: before + added.join('') });
  await fleet.daemon();
  const first = await fleet.up('ghostlight');
  assert.equal(first.code, 0, JSON.stringify(first.outcome));
  const job = async (name: string): Promise<JobStatus | undefined> => {
    const listed = await fleet.client.jobs('ghostlight');
    return listed.ok ? jobs.parse(listed.value).jobs.find((one) => one.job === name) : undefined;
  };
  const incidents = async (): Promise<string> => JSON.stringify(await fleet.client.incidents());

  await t.test('a job runs at its time, and shows in status and logs', async () => {
    await until(
      () => job('tick'),
      (tick) => tick?.recent[0]?.outcome === 'succeeded',
    );
    const shown = status.parse(JSON.parse((await fleet.idunn('status', '--json')).out));
    assert.equal(shown.targets.find(({ target }) => target === 'ghostlight')?.jobs?.length, 4);
    assert.match((await fleet.idunn('logs', 'ghostlight', '--grep', 'runs$', '-n', '1')).out, /^tick \| tick runs\n$/);
  });

  await t.test('a failure is an incident until a run succeeds', async () => {
    const failed = await fleet.idunn('job', 'run', 'ghostlight', 'check', '--json');
    assert.deepEqual([failed.code, jobRun.parse(JSON.parse(failed.out)).result?.detail], [1, 'exit 3']);
    await until(incidents, (open) => open.includes('job check failed: exit 3'));
    assert.equal((await fleet.idunn('job', 'run', 'ghostlight', 'check')).code, 0);
    await until(incidents, (open) => !open.includes('job-failed'));
  });

  await t.test('a run that a deployment cuts off is made up, though it exits with 0', async () => {
    assert.equal((await fleet.idunn('job', 'run', 'ghostlight', 'slow', '--detach', '--reason', 'a test')).code, 0);
    await until(() => existsSync(join(fleet.work, 'world/slow')), Boolean);
    assert.equal((await fleet.idunn('job', 'run', 'ghostlight', 'slow')).code, 3);
    await fleet.commit({ 'src/other.txt': 'a change' });
    assert.equal((await fleet.up('ghostlight')).code, 0);
    await until(
      () => job('slow'),
      (slow) => slow?.current === null,
    );
    const { out } = await fleet.idunn('history', 'ghostlight');
    assert.match(out, /job slow .* cut-off, then succeeded after .* a test/);
  });

  await t.test('I1: the logs of both launches show that the old run ended before the new one began', async () => {
    const read = async (...words: readonly string[]) =>
      logLines.parse(
        JSON.parse((await fleet.idunn('logs', 'ghostlight', '--process', 'slow', '--json', ...words)).out),
      );
    const { entries: [old, told, latest] = [] } = await read('--since', '1h');
    assert.ok(old !== undefined && latest !== undefined && old.activation !== latest.activation);
    assert.ok(told?.line === 'told' && told.writtenBefore < latest.writtenAfter);
    assert.deepEqual((await read('--previous')).entries, [old, told]);
    assert.deepEqual((await read('--since', latest.writtenAfter)).lines, ['slow runs']);
  });

  await t.test('a job is ended at its time limit, and none runs while its target is down', async () => {
    assert.match((await fleet.idunn('job', 'run', 'ghostlight', 'stuck')).out, /stuck timed-out after/);
    assert.equal((await fleet.idunn('down', 'ghostlight')).code, 0);
    assert.match((await fleet.idunn('job', 'run', 'ghostlight', 'tick')).err, /job-target-down/);
    assert.equal((await job('tick'))?.nextAt, null);
  });
});
