import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobStatus } from '@idunn/client';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { AGENTS } from './lib/compose-agent.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { inEngine } from './lib/compose-project.ts';
import { GUESTBOOK_COMPOSE, guestbookPage, liveGuestbook } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const NEVER = ['--schedule', '0 0 29 2 *'];
const WITH_TOOLS = GUESTBOOK_COMPOSE.replace(
  'volumes: { entries: {} }',
  () => `  bare:
    build: ./bare
    restart: unless-stopped
  tools:
    image: busybox
    profiles: [tools]
    entrypoint: [sh, -c, 'echo "own command in $$IDUNN_JOB sees $$(cat /entries/all)"']
    volumes: ["entries:/entries"]
volumes: { entries: {} }`,
);
/** An image with neither a shell nor `kill`, whose first process reaps no children. */
const BARE = `FROM busybox AS tools
FROM scratch
COPY --from=tools /bin/busybox /sleep
COPY --from=tools /bin/busybox /setsid
CMD ["/sleep", "1d"]
`;
/** Ignores SIGTERM, starts a child in another session, and lasts until the file `go` exists. A second run says so. */
const STUBBORN = `trap '' TERM; [ ! -e "/proc/$(cat /tmp/pid || echo none)/exe" ] || echo overlap >> /entries/runs
echo $$ > /tmp/pid; echo began >> /entries/runs; setsid sleep 4242 &
until [ -e /entries/go ]; do sleep 0.2; done; echo ended; exit 7`;

test('a project’s jobs run in its containers, and none outlives its container or overlaps', { skip }, async (t) => {
  const project = await liveGuestbook(t, { 'compose.yaml': WITH_TOOLS, 'bare/Dockerfile': BARE });
  const { fleet } = project;
  const [must, idunn] = [project.must.bind(project), project.idunn.bind(project)];
  const add = (job: string, ...words: readonly string[]) => must('job', 'add', 'guestbook', job, ...words);
  const inSidecar = async (...argv: readonly string[]) =>
    docker('exec', (await project.containers())['sidecar']?.id ?? '', ...argv);
  const runs = async () =>
    readFile(join(await project.stateRoot(), 'data/volumes/entries/runs'), 'utf8').catch(() => '');
  const whenBegun = (count: number) => until(runs, (text) => text === 'began\n'.repeat(count), { limitMs: 60_000 });
  async function statusOf(job: string): Promise<JobStatus | undefined> {
    const listed = await fleet.client.jobs('guestbook');
    return listed.ok ? listed.value.jobs.find((one) => one.job === job) : undefined;
  }
  const whenJob = (job: string, isWanted: (status: JobStatus) => boolean) =>
    until(
      () => statusOf(job),
      (status) => status !== undefined && isWanted(status),
      { limitMs: 90_000, againMs: 250 },
    );
  const processesIn = async (service: string) => docker('top', (await project.containers())[service]?.id ?? '');
  let { daemonPid } = project;
  async function killAndRestart(): Promise<void> {
    await AGENTS.get(fleet.id)?.stop('SIGKILL');
    process.kill(daemonPid, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    daemonPid = await fleet.daemon();
  }
  const before = await project.containers();

  await t.test('a job is added without a deployment, and runs at its time', async () => {
    const typo = await idunn('job', 'add', 'guestbook', 'x', '--schedule', '61 * * * *', '--in', 'web', 'true');
    assert.match(typo.err, /schedule: not a cron expression/);
    assert.match((await idunn('job', 'add', 'guestbook', 'x', ...NEVER, '--in', 'wbe', 'true')).err, /no service wbe/);
    await add('count', '--schedule', '*/2 * * * * *', '--in', 'web', 'echo "$IDUNN_JOB: $(wc -l < /entries/all)"');
    await whenJob('count', ({ recent }) => recent[0]?.outcome === 'succeeded');
    assert.match(await must('logs', 'guestbook', '--process', 'count'), /count: 1/);
    assert.match(await must('job', 'list', 'guestbook'), /succeeded.*in web: echo/);
    await must('job', 'remove', 'guestbook', 'count');
    assert.equal(await statusOf('count'), undefined);
    assert.deepEqual(await project.containers(), before);
  });

  await t.test('the page adds, runs, edits and removes a job', { skip: NO_CHROMIUM }, async () => {
    await using browser = await launchBrowser();
    const link = new URL(await linkOf(fleet, t));
    const { page, settled } = await openTab(browser, link.origin);
    await page.goto(link.href);
    await settled();
    await page.goto('/services/guestbook');
    const [dialog, job] = [page.getByRole('dialog'), page.getByRole('group', { name: 'greet' })];
    await page.getByRole('button', { name: 'Add a job' }).click();
    await dialog.getByLabel('Name').fill('greet');
    await dialog.getByLabel('Container').fill('sidecar');
    await dialog.getByRole('textbox', { name: 'Command' }).fill('echo "six times seven is $((6 * 7))"');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await job.getByRole('button', { name: 'Run now' }).click();
    await job.getByText('six times seven is 42').waitFor();
    await job.getByRole('button', { name: 'Edit' }).click();
    await dialog.getByLabel('Schedule').fill('15 4 * * *');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await job.getByText('daily at 4:15').waitFor();
    await job.getByRole('button', { name: 'Remove' }).click();
    await dialog.getByRole('button', { name: 'Remove' }).click();
    await job.waitFor({ state: 'detached' });
  });

  await t.test('a time limit ends a job and its child in an image without a shell', async () => {
    await add('slow', ...NEVER, '--in', 'bare', '--time-limit', '1s', '--', '/setsid', '/sleep', '4242');
    await idunn('job', 'run', 'guestbook', 'slow');
    assert.doesNotMatch(await processesIn('bare'), /4242/);
    await add('slow', ...NEVER, '--in', 'bare', '--time-limit', '1s', '--', '/sleep', '4242');
    assert.match((await idunn('job', 'run', 'guestbook', 'slow')).out, /passed its limit of 1000 ms/);
    assert.doesNotMatch(await processesIn('bare'), /4242/);
    assert.match(await must('incidents'), /job slow failed/);
    await must('job', 'remove', 'guestbook', 'slow');
  });

  await t.test('a job in a container that stays runs on through a deployment', async () => {
    await add('stubborn', ...NEVER, '--in', 'sidecar', STUBBORN);
    await must('job', 'run', 'guestbook', 'stubborn', '--detach');
    await whenBegun(1);
    await project.commit(guestbookPage('two'));
    assert.doesNotMatch(await must('up', 'guestbook'), /stubborn/);
    await project.drained();
    const { recent, current } = (await statusOf('stubborn')) ?? assert.fail();
    assert.deepEqual([recent, current?.attempt, await runs()], [[], 1, 'began\n']);
    assert.equal((await project.containers())['sidecar']?.id, before['sidecar']?.id);
    assert.equal((await processesIn('sidecar')).match(/ sleep 4242$/gm)?.length, 1);
  });

  await t.test('a restart ends a job that ignores SIGTERM, says so, and repeats it', async () => {
    await inSidecar('rm', '/tmp/pid');
    assert.match(await must('restart', 'guestbook'), /The job stubborn was still running/);
    await whenBegun(2);
    const { recent, current } = (await statusOf('stubborn')) ?? assert.fail();
    assert.deepEqual([recent.map(({ outcome }) => outcome), current?.attempt], [['cut-off'], 2]);
    assert.equal((await processesIn('sidecar')).match(/ sleep 4242$/gm)?.length, 1);
  });

  await t.test('after kill -9, the next daemon adopts the run, and records its real exit', async () => {
    await killAndRestart();
    await whenJob('stubborn', ({ current }) => current?.state === 'running');
    await inSidecar('touch', '/entries/go');
    const status = await whenJob('stubborn', ({ current }) => current === null);
    assert.deepEqual([status?.recent[0]?.detail, await runs()], ['exit 7', 'began\nbegan\n']);
    assert.doesNotMatch(await processesIn('sidecar'), /4242/);
    await must('job', 'remove', 'guestbook', 'stubborn');
  });

  await t.test('a service of another profile gets a new container for each run', async () => {
    await project.drained();
    const live = await project.containers();
    assert.match(await add('report', ...NEVER, '--in', 'tools'), /The live release lacks tools/);
    assert.deepEqual(await project.containers(), live);
    await must('job', 'run', 'guestbook', 'report');
    assert.match(await must('logs', 'guestbook', '--process', 'report'), /own command in report sees first/);
    assert.deepEqual(await project.containers(), live);
  });

  await t.test('a rollback keeps the jobs, and names the one that it breaks', async () => {
    await add('hello', ...NEVER, '--in', 'web', '--', 'cat', '/www/index.html');
    const first = JSON.parse((await idunn('release', 'list', 'guestbook', '--json')).out).releases.at(-1);
    const output = await must('rollback', 'guestbook', '--to', first.release);
    assert.match(output, /has no service tools, so each run of the job report fails/);
    await must('job', 'run', 'guestbook', 'hello');
    assert.match(await must('logs', 'guestbook', '--process', 'hello'), /one/);
    await must('up', 'guestbook');
  });

  await t.test('a job’s own container is adopted too, and a restore and down remove it', async () => {
    await add('report', ...NEVER, '--in', 'tools', 'trap "exit 0" TERM; echo began >> /entries/runs; sleep 1d & wait');
    await must('job', 'run', 'guestbook', 'report', '--detach');
    await whenBegun(3);
    assert.doesNotMatch(await must('status', 'guestbook'), /tools/);
    await must('backup', 'guestbook');
    await killAndRestart();
    assert.match(await must('restore', 'guestbook', '--latest'), /The job report was still running/);
    // The restored file has three lines, and the second attempt adds one.
    await whenBegun(4);
    await must('down', 'guestbook');
    assert.deepEqual(await inEngine(fleet, 'container'), []);
    await whenJob('report', ({ recent }) => recent.filter(({ outcome }) => outcome === 'cut-off').length === 2);
  });
});
