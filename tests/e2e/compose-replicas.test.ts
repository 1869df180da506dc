import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ALL_ON_AGENT, engineNameOf } from './lib/compose-agent.ts';
import { docker, enterComposeHost, rebootHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';
import { IDUNN } from './lib/fleet.ts';
import { lacksRelease, releasedCommand } from './lib/released.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const NO_PAUSE = /pause +none/;

/** Answers with its version and its container. The version `bad` passes its probe, and fails for visitors. */
const app = (version: string): Files => ({
  Dockerfile: `FROM busybox\nCOPY start /\nCOPY page /www/cgi-bin/\nENV VERSION=${version}\nCMD ["/start"]\n`,
  page: `#!/bin/sh
[ $VERSION = bad ] && [ "$HTTP_USER_AGENT" = visitor ] && [ $REQUEST_METHOD = POST ] && printf 'Status: 500\\r\\n'
printf "\\r\\n$VERSION $(hostname)"
`,
  start: '#!/bin/sh\necho starting $VERSION\necho $VERSION > /www/index.html\nexec httpd -f -h /www\n',
});

async function live(t: TestContext, compose: string, more: Files = {}) {
  const fleet = await composeFleet(t);
  const daemon = await fleet.daemon();
  const project = await addProject(fleet, 'shop', { ...app('one'), ...more, 'compose.yaml': compose });
  const first = await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  return { fleet, daemon, project, first, url: await project.url() };
}

/** A POST, because the router would send a GET that failed to another replica. */
async function visit(url: string): Promise<string> {
  const answer = await fetch(`${url}/cgi-bin/page`, { method: 'POST', headers: { 'user-agent': 'visitor' } });
  return answer.ok ? answer.text() : `failed ${answer.status} ${await answer.text()}`;
}

/** Returns every answer that visitors got during the work, in order. */
async function visitedDuring(urls: readonly string[], work: () => Promise<unknown>): Promise<readonly string[]> {
  const answers: string[] = [];
  const done = new AbortController();
  const visitors = urls.map(async (url) => {
    while (!done.signal.aborted) {
      answers.push(await visit(url).catch((error: unknown) => `failed ${String(error)}`));
      // This paces the visitors, who share the machine with the deployment.
      await new Promise((resolve) => setTimeout(resolve, 30));
    }
  });
  await work().finally(() => done.abort());
  await Promise.all(visitors);
  return answers;
}

async function assertNoneFails(urls: readonly string[], work: () => Promise<unknown>): Promise<void> {
  const failed = (await visitedDuring(urls, work)).filter((answer) => answer.startsWith('failed'));
  assert.deepEqual(failed, []);
}

/** Waits until exactly `count` containers answer, all with this version. Returns their short ids. */
async function whenServedBy(url: string, version: string, count: number): Promise<readonly string[]> {
  const answers = await until(
    async () => [...new Set(await Promise.all(Array.from({ length: 12 }, () => visit(url).catch(() => 'failed'))))],
    (found) => found.length === count && found.every((answer) => answer.startsWith(`${version} `)),
    { againMs: 250, limitMs: 90_000 },
  );
  return answers.map((answer) => answer.split(' ')[1] ?? '').toSorted();
}

/** The short ids of the running containers whose service begins like this. */
async function running({ fleet }: Project, service = ''): Promise<readonly string[]> {
  const filter = `--filter=label=com.docker.compose.project=idunn_${engineNameOf(fleet)}_shop`;
  const lines = (await docker('ps', filter, '--format={{.Label "com.docker.compose.service"}} {{.ID}}')).split('\n');
  return lines
    .flatMap((line) => (line !== '' && line.startsWith(service) ? (line.split(' ')[1] ?? []) : []))
    .toSorted();
}

const whenRunning = (project: Project, service: string, count: number): Promise<readonly string[]> =>
  until(
    () => running(project, service),
    (ids) => ids.length === count,
    { againMs: 500, limitMs: 60_000 },
  );

const SHOP = `services:
  web: { build: ., deploy: { replicas: 2 }, depends_on: [db] }
  worker: { build: ., command: sleep 1d }
  db: { image: busybox, command: sleep 1d, volumes: ["data:/data"] }
volumes: { data: {} }
`;

test('replicas share the visitors, and are scaled, replaced and brought back one at a time', { skip }, async (t) => {
  const { project, url, first } = await live(t, SHOP);
  assert.doesNotMatch(first, /in no backup/);
  await whenServedBy(url, 'one', 2);

  const before = await running(project);
  await assertNoneFails([url], async () => {
    const output = await project.must('scale', 'shop', '3', 'worker=2');
    assert.match(output, /copy +only the numbers of containers change/);
    assert.doesNotMatch(output, /replay:|on the copy/);
  });
  await whenServedBy(url, 'one', 3);
  const scaled = await whenRunning(project, '', 6);
  assert.deepEqual(
    before.filter((id) => !scaled.includes(id)),
    [],
  );
  assert.match(await project.must('status', 'shop'), /web-1 +running.*web-2 +running.*web-3 +running.*worker-2/s);
  assert.match(await project.must('logs', 'shop', 'web', '--replica', '3'), /starting one/);
  const refused = await project.idunn('scale', 'shop', 'db=2');
  assert.match(refused.err, /db of shop cannot have 2 replicas, because its containers would all write to \/data/);

  await project.commit(app('two'));
  await assertNoneFails([url], async () => assert.match(await project.must('up', 'shop'), NO_PAUSE));
  const two = await whenServedBy(url, 'two', 3);
  assert.deepEqual(await running(project, 'web'), two);

  const database = await running(project, 'db');
  for (const name of ['web-1', 'web-3']) {
    const id = (await project.idunn('exec', 'shop', name, '--', 'hostname')).out.trim();
    await docker('kill', id);
    await assertNoneFails([url], async () => assert.ok((await whenServedBy(url, 'two', 3)).includes(id)));
  }
  assert.deepEqual(await running(project, 'web'), two);
  assert.deepEqual(await running(project, 'db'), database);

  await assertNoneFails([url], () => project.must('scale', 'shop', 'web=default', 'worker=1'));
  assert.ok((await whenServedBy(url, 'two', 2)).every((id) => two.includes(id)));
  await whenRunning(project, '', 4);
});

test('replicas follow a pause, a restart, a restore, a reboot and a stop', { skip }, async (t) => {
  const { fleet, project, url } = await live(t, SHOP);
  await project.must('backup', 'shop');
  // A new mount rules an overlap out.
  await project.commit({ ...app('two'), 'compose.yaml': SHOP.replace('depends_on', 'volumes: ["./start:/s:ro"], $&') });
  const answers = await visitedDuring([url], async () =>
    assert.match(await project.must('up', 'shop'), /pause +about/),
  );
  // Nothing overlaps in a pause, so no old replica answers after a new one.
  assert.match(answers.map((answer) => answer.split(' ')[0]).join(' '), /^(one )+(two ?)+$/);
  const two = await whenServedBy(url, 'two', 2);

  await assertNoneFails([url], () => project.must('restart', 'shop'));
  assert.deepEqual(await whenServedBy(url, 'two', 2), two);

  await project.must('restore', 'shop', '--latest');
  await whenRunning(project, 'web', 2);

  if (!ALL_ON_AGENT) {
    await rebootHost([fleet.runtime]);
    await fleet.daemon();
    await whenRunning(project, 'web', 2);
  }
  await project.must('down', 'shop');
  assert.deepEqual(await project.containers(), {});
});

test('a number stays through a rollback, and one that fails leaves the binding', { skip }, async (t) => {
  const services = `  cache: { build: cache }
  spool: { build: cache, scale: 2 }
  migrate: { build: ., command: sh -c "echo ran >> /data/runs", volumes: ["data:/data"] }
volumes:`;
  const compose = SHOP.replace(/^volumes:/m, services).replace(
    '[db]',
    '{ db: { condition: service_started }, migrate: { condition: service_completed_successfully } }',
  );
  const cache = { 'cache/Dockerfile': 'FROM busybox\nVOLUME /cache\nCMD ["sleep", "1d"]\n' };
  const { project, url } = await live(t, compose, cache);
  await project.commit(app('two'));
  await project.must('up', 'shop');
  const runs = async () => (await project.idunn('exec', 'shop', 'db', '--', 'cat', '/data/runs')).out;
  assert.equal(await runs(), 'ran\nran\n');

  // Planning cannot see the image's volume, so only the deployment refuses.
  const refused = await project.idunn('scale', 'shop', 'cache=2');
  assert.match(refused.out + refused.err, /would all write to \/cache.*The settings stay as they were/s);
  const stale = await project.idunn('scale', 'shop', '3', '--if-generation=1', '--if-state=1');
  assert.match(stale.err, /state-changed/);
  await project.must('scale', 'shop', '4', '--operation-id=sale');
  await project.must('scale', 'shop', '3', 'worker=2');
  assert.match(await project.must('scale', 'shop', '4', '--operation-id=sale'), /nothing is changed again/);
  await whenServedBy(url, 'two', 3);
  assert.equal(await runs(), 'ran\nran\n');

  await assertNoneFails([url], () => project.must('rollback', 'shop'));
  await whenServedBy(url, 'one', 3);
  await whenRunning(project, 'worker', 2);
});

const TWO_WEBSITES = `services:
  web: { build: . }
  api: { build: ., deploy: { replicas: 2 }, depends_on: { migrate: { condition: service_completed_successfully } } }
  migrate: { build: ., command: "true" }
  worker: { build: ., command: sleep 1d }
`;

async function liveWithApi(t: TestContext) {
  const { fleet, project, url, daemon } = await live(t, TWO_WEBSITES);
  const { port } = new URL(url);
  const listen = `listen = { host = "127.0.0.1", port = ${port} }`;
  const website = `to = "api:80"\n${listen}\nprefixes = ["/api"]\nstrip_prefix = true`;
  await appendFile(join(fleet.directory, 'bindings/shop.toml'), `\n[compose.websites.api]\n${website}\n`);
  await project.must('up', 'shop');
  return { fleet, project, daemon, url, api: `${url}/api` };
}

test('websites have their own numbers, a bad canary is aborted, and a good one is promoted', { skip }, async (t) => {
  const { fleet, project, daemon, url, api } = await liveWithApi(t);
  await whenServedBy(api, 'one', 2);
  for (const name of ['api-1', 'api-2']) {
    await docker('kill', (await project.idunn('exec', 'shop', name, '--', 'hostname')).out.trim());
    await assertNoneFails([url, api], () => whenServedBy(api, 'one', 2));
  }
  const old = [...(await whenServedBy(url, 'one', 1)), ...(await whenServedBy(api, 'one', 2))];
  await project.must('rollout', 'enable', 'shop', '--stages=50', '--window=4s', '--by=request', '--min-requests=20');

  const all = await running(project);
  await project.commit(app('bad'));
  const seen = await visitedDuring([url, api], async () => {
    const { code, out, err } = await project.idunn('up', 'shop');
    assert.notEqual(code, 0);
    assert.match(err + out, /rollout-broken/);
  });
  assert.ok(seen.every((answer) => old.includes(answer.split(' ')[1] ?? '') || answer.startsWith('failed 500 bad')));
  assert.deepEqual(await running(project), all);

  await project.commit(app('two'));
  await project.must('rollout', 'enable', 'shop', '--stages=50', '--window=1h', '--by=request');
  await assertNoneFails([url, api], async () => {
    const up = project.idunn('up', 'shop');
    await until(
      () => visit(api),
      (answer) => answer.startsWith('two'),
      { againMs: 250, limitMs: 120_000 },
    );
    assert.match((await project.idunn('status', 'shop')).out, /api-canary +running/);
    const calls = await project.idunn(
      'exec',
      'shop',
      'worker',
      '--',
      'sh',
      '-c',
      'for _ in $(seq 9); do wget -qO- api; done',
    );
    assert.equal(calls.out, 'one\n'.repeat(9));
    const canaries = await running(project);
    process.kill(daemon, 'SIGKILL');
    await fleet.daemon();
    await until(
      () => project.idunn('rollout', 'status', 'shop'),
      ({ out }) => out.includes('stage 1 of 1'),
    );
    assert.deepEqual(await running(project), canaries);
    await project.must('rollout', 'advance', 'shop');
    await up;
    await whenServedBy(api, 'two', 2);
    await whenServedBy(url, 'two', 1);
    await whenRunning(project, '', 4);
  });
  assert.doesNotMatch(await project.must('scale', 'shop', 'api=1'), /stage 1/);
  await whenServedBy(api, 'two', 1);
});

test('a project’s split stands without the daemon, and is changed and ended', { skip }, async (t) => {
  const { fleet, project, daemon, url } = await live(t, 'services:\n  web: { build: . }\n');
  await project.must('rollout', 'enable', 'shop', '--by=request');
  await project.commit(app('two'));
  const versions = async () => {
    const answers = await Promise.all(Array.from({ length: 40 }, () => visit(url)));
    return [...new Set(answers.map((answer) => answer.split(' ')[0]))].toSorted().join();
  };
  await assertNoneFails([url], async () => {
    assert.match(await project.must('up', 'shop', '--split', '50'), /shop is split: 50 % of requests/);
    const both = await running(project);
    process.kill(daemon, 'SIGKILL');
    assert.equal(await versions(), 'one,two');
    await fleet.daemon();
    await project.must('rollout', 'split', 'shop', '60');
    await until(
      () => project.must('status', 'shop'),
      (out) => out.includes('split: 60 % of requests get'),
    );
    assert.deepEqual([await versions(), await running(project)], ['one,two', both]);
    await project.must('rollout', 'advance', 'shop');
    await whenRunning(project, '', 1);
    assert.equal(await versions(), 'two');
  });
});

test('replicas sleep and wake, and a canary that never answers is aborted', { skip }, async (t) => {
  const compose = 'services:\n  web: { build: ., container_name: site, init: true }\n';
  const { fleet, project, url } = await live(t, compose);
  const file = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace('[route]\n', '[route]\nsleep_after = "10s"\n'));
  await project.must('scale', 'shop', '2');
  await whenRunning(project, '', 0);
  const status = await until(
    () => project.idunn('status', 'shop'),
    ({ out }) => out.includes('asleep'),
  );
  assert.doesNotMatch(status.out, /missing/);
  const old = await whenServedBy(url, 'one', 2);

  await assertNoneFails([url], async () => {
    assert.equal((await project.idunn('exec', 'shop', 'web-2', '--', 'wget', '-qO-', 'site')).out, 'one\n');
    await project.must('rollout', 'enable', 'shop', '--stages=50');
    // A copy has no default route, so this version passes its rehearsal.
    const hang = 'grep -q "^eth[0-9]*.00000000" /proc/net/route && exec sleep 1d\nexec httpd';
    await project.commit({ start: String(app('two')['start']).replace('exec httpd', hang) });
    const { out, err } = await project.idunn('up', 'shop');
    assert.match(out + err, /aborted.*The website does not come up, and the container web/s);
    assert.deepEqual(await running(project), old);
  });
});

const RELEASE = '6cc5d56c';

test('an upgrade replaces no replica, and a rollback to before the balancing frees the way back', {
  skip: skip || lacksRelease(RELEASE) || (ALL_ON_AGENT && 'the agent is not upgraded'),
}, async (t) => {
  const fleet = await composeFleet(t);
  fleet.command = releasedCommand(RELEASE);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { ...app('one'), 'compose.yaml': SHOP });
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  const [url, ofRelease] = [await project.url(), await running(project)];

  fleet.command = IDUNN;
  await project.must('upgrade');
  assert.deepEqual(await running(project), ofRelease);
  await project.commit(app('two'));
  await assertNoneFails([url], async () => assert.match(await project.must('up', 'shop'), NO_PAUSE));
  await whenServedBy(url, 'two', 2);
  assert.match((await project.idunn('upgrade', '--back')).err, /shop has replicas of web/);

  await assertNoneFails([url], () => project.must('rollback', 'shop'));
  await whenServedBy(url, 'one', 1);
  const before = await whenRunning(project, '', 4);
  await project.must('upgrade', '--back');
  fleet.command = releasedCommand(RELEASE);
  assert.deepEqual(await running(project), before);
  assert.match(await project.must('status', 'shop'), /healthy/);
});

test('a project with balanced replicas goes back with its compose file, after a stop', {
  skip: skip || lacksRelease(RELEASE) || (ALL_ON_AGENT && 'the agent is not upgraded'),
}, async (t) => {
  const fleet = await composeFleet(t);
  fleet.command = releasedCommand(RELEASE);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { ...app('one'), 'compose.yaml': SHOP });
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  const url = await project.url();
  fleet.command = IDUNN;
  await project.must('upgrade');
  await project.commit(app('two'));
  await project.must('up', 'shop');

  assert.match((await project.idunn('upgrade', '--back')).err, /Run idunn down shop now/);
  await project.must('down', 'shop');
  await project.must('upgrade', '--back');
  fleet.command = releasedCommand(RELEASE);
  await project.must('up', 'shop');
  await whenServedBy(url, 'two', 1);
  await whenRunning(project, 'web', 2);
  assert.match(await project.must('status', 'shop'), /healthy/);
});
