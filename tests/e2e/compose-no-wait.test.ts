import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const NO_PAUSE = /pause +none/;

/** A live start of a version that is `held` waits for the test's word. A copy has no default route, and goes on. */
const app = (version: string, last = ''): Files => ({
  Dockerfile: `FROM busybox\nCOPY start /\nCOPY slow /cgi-bin/\nENV VERSION=${version}\nEXPOSE 80\nCMD ["/start"]\n`,
  slow: '#!/bin/sh\ntouch /tmp/asked\nuntil [ -e /tmp/answer ]; do sleep 0.1; done\nprintf "\\r\\n$VERSION"\n',
  start: `#!/bin/sh
echo starting $VERSION
if echo $VERSION | grep -q held && grep -q '^eth0.00000000' /proc/net/route; then
  until [ -e /tmp/go ]; do [ -e /tmp/fail ] && exit 3; sleep 0.1; done
fi
printf "$VERSION$SUFFIX" > /tmp/index.html
ln -s /cgi-bin /tmp/
${last}
exec httpd -f -h /tmp
`,
});

const COMPOSE = `services:
  web: { build: ., ports: ["8080:80"], container_name: site }
  worker: { build: ., command: sleep 9999 }
`;

async function live(t: TestContext, files: Files) {
  const fleet = await composeFleet(t);
  const daemon = await fleet.daemon();
  const project = await addProject(fleet, 'site', files);
  await project.firstUp();
  const url = await project.url();
  const page = async (path = '/', method = 'GET'): Promise<string> => (await fetch(url + path, { method })).text();
  return { fleet, daemon, project, page };
}

const idOf = async (project: Project, service: string): Promise<string> =>
  (await project.containers())[service]?.id ?? '';

/** Deploys a version up to the point where its website waits beside the old one. */
async function beginHeld(project: Project, version: string) {
  const old = await idOf(project, 'web');
  await project.commit(app(version));
  const up = project.idunn('up', 'site');
  const { web } = await until(
    () => project.containers(),
    (found) => found['web']?.id !== old && found['web']?.state === 'running',
    { againMs: 500, limitMs: 120_000 },
  );
  return { old, up, say: (word: 'go' | 'fail') => docker('exec', web?.id ?? '', 'touch', `/tmp/${word}`) };
}

test('the old website serves through a failed start, a killed daemon and its own last request', { skip }, async (t) => {
  const { fleet, daemon, project, page } = await live(t, { ...app('one'), 'compose.yaml': COMPOSE });
  const versionIn = async (service: string): Promise<string> =>
    (await project.idunn('exec', 'site', service, '--', 'sh', '-c', 'echo $VERSION')).out.trim();
  const before = await project.containers();

  const failing = await beginHeld(project, 'held-bad');
  assert.deepEqual([await page(), await versionIn('web')], ['one', 'one']);
  assert.match((await project.idunn('status', 'site')).out, /web-1 +running.*web-2 +running/s);
  await failing.say('fail').catch(() => null);
  const { code, err, out } = await failing.up;
  assert.notEqual(code, 0);
  assert.match(err + out, /web exited with code 3/);
  assert.deepEqual((await project.containers())['web'], before['web']);
  assert.deepEqual([await page(), await versionIn('worker')], ['one', 'one']);
  assert.match(await project.must('status', 'site'), /✔ healthy/);
  assert.match(await project.must('logs', 'site', 'web'), /starting one/);

  const sound = await beginHeld(project, 'held-two');
  const slow = page('/cgi-bin/slow', 'POST');
  await docker('exec', sound.old, 'sh', '-c', 'until [ -e /tmp/asked ]; do sleep 0.1; done');
  process.kill(daemon, 'SIGKILL');
  assert.equal(await page(), 'one');
  await fleet.daemon();
  await sound.say('go');
  await sound.up;
  await until(
    () => versionIn('web'),
    (version) => version === 'held-two',
  );
  assert.equal(await page(), 'held-two');
  await docker('exec', sound.old, 'touch', '/tmp/answer');
  assert.equal(await slow, 'one');
  await project.drained();
  for (const name of ['web', 'site']) {
    assert.equal(await docker('exec', await idOf(project, 'worker'), 'wget', '-qO-', name), 'held-two');
  }
  assert.equal((await project.idunn('logs', 'site', 'web')).out, 'starting held-two\n');

  const orphaned = await beginHeld(project, 'held-three');
  await docker('kill', orphaned.old);
  await orphaned.say('go');
  assert.equal((await orphaned.up).code, 0);
  await project.drained();
  assert.equal(await page(), 'held-three');
});

test('a lone Dockerfile gets a commit, a rollback and a variable without a pause', { skip }, async (t) => {
  const { project, page } = await live(t, app('one'));
  await project.commit(app('two'));
  assert.match(await project.must('up', 'site'), NO_PAUSE);
  assert.equal(await page(), 'two');
  assert.match(await project.must('rollback', 'site'), NO_PAUSE);
  assert.equal(await page(), 'one');
  assert.match(await project.must('env', 'set', 'site', 'SUFFIX=!'), NO_PAUSE);
  assert.equal(await page(), 'one!');
  const rollout = '\n[rollout]\nstrategy = "stop-then-start"\nreason = "it has a scheduler"\n';
  await appendFile(join(project.fleet.directory, 'bindings/site.toml'), rollout);
  assert.match(await project.must('up', 'site'), /pause +about .*stop-then-start/s);
});

test('an nginx beside the API causes a pause only if it passes requests on', {
  skip: skip || noImages('nginx'),
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const front = (directives: string): Files => ({
    'front/Dockerfile': 'FROM nginx\nCOPY site.conf /etc/nginx/conf.d/\n',
    'front/site.conf': `server {\n  listen 80;\n  location / { return 200; }\n  ${directives}\n}\n`,
  });
  const compose = 'services:\n  front: { build: ./front, depends_on: [api] }\n  api: { build: ., init: true }\n';
  const project = await addProject(fleet, 'site', { ...app('one'), ...front(''), 'compose.yaml': compose });
  await project.must('up', 'site', '--yes', '--allow-root', '--website', 'front:80', '--website', '/api=api:80');
  await project.commit(app('two'));
  assert.match(await project.must('up', 'site'), NO_PAUSE);

  await project.commit({ ...app('three'), ...front('location /old { proxy_pass http://api; }') });
  assert.match(await project.must('up', 'site'), /front may remember/);
  await project.commit(app('four'));
  assert.match(await project.must('up', 'site'), /front may remember/);
});

test('C1: two websites share a volume only with shared_writers, and never a database', { skip }, async (t) => {
  const compose = 'services:\n  web: { build: ., ports: ["8080:80"], volumes: ["./uploads:/uploads"] }\n';
  const { fleet, project, page } = await live(t, { ...app('one'), 'compose.yaml': compose });
  const deploy = (files: Files): Promise<string> => project.commit(files).then(() => project.must('up', 'site'));
  assert.match(
    await deploy(app('two')),
    /pause +about .*, because the new web can write to \/uploads .*shared_writers/s,
  );

  const web = await idOf(project, 'web');
  assert.match(await deploy({ 'compose.yaml': `${compose}  job: { image: busybox, command: "true" }\n` }), NO_PAUSE);

  const binding = join(fleet.directory, 'bindings/site.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[state]\n', '$&shared_writers = true\n'));
  assert.deepEqual([await page(), await idOf(project, 'web')], ['two', web]);
  assert.match(await deploy(app('three')), NO_PAUSE);
  assert.match(await deploy(app('four', 'touch /uploads/index.db')), /web has the database \/uploads\/index\.db/);
  assert.equal(await page(), 'four');
});

test('after a failed overlap, the log and a backup go by the version that serves', { skip }, async (t) => {
  const { fleet, daemon, project } = await live(t, app('one'));
  const backedUpVersion = async (name: string): Promise<string | undefined> => {
    await project.must('backup', 'site', '--to', join(fleet.work, name));
    const source = execFileSync('tar', ['-xzOf', name, 'state/data/plain/source/Dockerfile'], { cwd: fleet.work });
    return /VERSION=(\w+)/.exec(String(source))?.[1];
  };
  const setPin = (value: string) => project.must('env', 'set', 'site', `PIN=${value}`, '--secret', '--no-restart');
  await setPin('the-first-pin');
  await project.must('up', 'site');
  await project.drained();
  await setPin('the-second-pin');
  await project.commit(app('bad', 'ip route | grep default && exit 3'));
  assert.notEqual((await project.idunn('up', 'site')).code, 0);
  assert.equal(await backedUpVersion('failed.tar.gz'), 'one');

  process.kill(daemon, 'SIGKILL');
  await fleet.daemon();
  await docker('exec', await idOf(project, 'app'), 'sh', '-c', 'echo "pin: $PIN" > /proc/1/fd/1');
  const log = await until(
    () => project.must('logs', 'site'),
    (text) => /pin: \S/.test(text),
    { againMs: 500 },
  );
  assert.doesNotMatch(log, /the-first-pin/);
});
