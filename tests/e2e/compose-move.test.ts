import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { docker, enterComposeHost, rebootHost } from './lib/compose-host.ts';
import { addProject, atTerminal, composeFleet, type Project } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, shown, sign, whenShown } from './lib/guestbook.ts';
import { moveOut, runPlain } from './lib/plain-compose.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const FIRST_UP = ['up', 'guestbook', '--yes', '--allow-root'];
const AS_BEFORE = ['sidecar running unless-stopped', 'web running unless-stopped'];
const STOPPED = ['sidecar exited no', 'web exited no'];

/** The old project has no binding that could tell its address. */
const atPort = (project: Project): Project => ({ ...project, url: async () => 'http://127.0.0.1:8080' });

async function refusalOf(project: Project, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await project.idunn(...words);
  assert.notEqual(code, 0, err + out);
  return err + out;
}

test('C5: a take-over that fails leaves the old project as it was, and a retry has every write', {
  skip,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const compose = GUESTBOOK_COMPOSE.replace('sleep 1d', 'sleep 1d\n    ports: ["8090:5432"]');
  const project = atPort(await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'compose.yaml': compose }));
  await using old = await runPlain(project, 'q4w8');
  await sign(project, 'first');
  assert.match(await refusalOf(project, ...FIRST_UP), /--take-over q4w8/);

  await project.commit({ 'compose.yaml': compose.replaceAll('entries:/entries', '/other') });
  assert.match(await refusalOf(project, ...FIRST_UP, '--take-over', 'q4w8'), /would lack: the volume q4w8_entries/);

  // Only a copy has no default route, so this passes the trial.
  const failsLive = 'command: sh -c "echo wrong >> /entries/all; ip route | grep default && exit 1; httpd -f -h /www"';
  await project.commit({ 'compose.yaml': compose.replace('build: ./web', `build: ./web\n    ${failsLive}`) });
  const failure = await refusalOf(project, 'up', 'guestbook');
  t.diagnostic(failure);
  assert.match(failure, /The old project q4w8 is as it was/);
  assert.deepEqual(await old.states(), AS_BEFORE);
  await whenShown(project, 'one: first');
  await sign(project, 'second');

  await project.commit({ 'compose.yaml': compose });
  await project.must('up', 'guestbook');
  assert.deepEqual(await old.states(), STOPPED);
  assert.match(await project.must('plan', 'guestbook'), /port:0\.0\.0\.0:8090/);
  await sign(project, 'third');
  await project.must('down', 'guestbook');
  await project.must(...FIRST_UP, '--take-over', 'q4w8');
  assert.equal(await shown(project), 'one: first second third', 'a later up copies nothing');
});

test('C5: without a website, the old project returns only while no new container has started', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const compose =
    'services:\n  job:\n    image: busybox\n    init: true\n    command: sleep 1d\n    volumes: [/data]\n';
  const project = await addProject(fleet, 'jobs', { 'compose.yaml': compose });
  await using old = await runPlain(project, 'jobs');
  // A copy publishes no port, so only the live start finds this one taken.
  await using taken = createSocket('udp4').bind(5399, '127.0.0.1');
  await once(taken, 'listening');
  await project.commit({ 'compose.yaml': `${compose}    ports: ["127.0.0.1:5399:53/udp"]\n` });
  const first = ['up', 'jobs', '--yes', '--allow-root', '--take-over', 'jobs'];
  assert.match(await refusalOf(project, ...first), /The old project jobs is as it was/);
  assert.deepEqual(await old.states(), ['job running no']);

  const late = '  late: { image: busybox, command: sleep 1d, depends_on: [job], ports: ["127.0.0.1:5399:53/udp"] }\n';
  await project.commit({ 'compose.yaml': compose + late });
  assert.match(await refusalOf(project, 'up', 'jobs'), /docker compose -p jobs up -d --force-recreate/);
  assert.deepEqual(await old.states(), ['job exited no']);
  await project.must('remove', 'jobs', '--delete-state', '--confirm', 'jobs', '--no-backup');
  await old.compose('-p', 'jobs', 'up', '-d', '--force-recreate');
  assert.deepEqual(await old.states(), ['job running no']);
});

test('C5: after a reboot in the middle of a take-over, only the new project runs', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  // The old sidecar outlasts its stop signal, so the take-over waits with only the website stopped.
  const stubborn = `sh -c "trap 'echo last >> /entries/all' TERM; while true; do sleep 1; done"`;
  const compose = GUESTBOOK_COMPOSE.replace('sleep 1d', stubborn).replaceAll('unless-stopped', 'always');
  const project = atPort(await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'compose.yaml': compose }));
  await using old = await runPlain(project, 'guestbook');
  await sign(project, 'first');
  const volume = await docker('volume', 'inspect', '--format', '{{.Mountpoint}}', 'guestbook_entries');
  const moving = project.idunn(...FIRST_UP, '--take-over', 'guestbook');
  await until(
    () => readFile(`${volume}/all`, 'utf8'),
    (entries) => entries.includes('last'),
    { limitMs: 180_000 },
  );
  await rebootHost([fleet.runtime]);
  await moving;
  await fleet.daemon();
  await whenShown(project, 'one: first last');
  assert.deepEqual(await old.states(), STOPPED);
});

test('C5: the old project keeps what it wrote after somebody started it while no daemon ran', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  // The new website never listens on the live data, so the reboot comes after the copy and before the first request.
  const waits = 'command: sh -c "ip route | grep default && sleep 1d; httpd -f -h /www"';
  const project = atPort(await addProject(fleet, 'guestbook', GUESTBOOK));
  await using old = await runPlain(project, 'guestbook');
  await project.commit({ 'compose.yaml': GUESTBOOK_COMPOSE.replace('build: ./web', `build: ./web\n    ${waits}`) });
  const moving = project.idunn(...FIRST_UP, '--take-over', 'guestbook');
  await until(
    () => project.containers(),
    ({ web }) => web?.state === 'running',
    { limitMs: 180_000, againMs: 500 },
  );
  await rebootHost([fleet.runtime]);
  await moving;
  await old.compose('start');
  await whenShown(project, 'one: ');
  await sign(project, 'meanwhile');
  await fleet.daemon();
  await until(
    () => old.states(),
    (states) => states.join() === AS_BEFORE.join(),
    { againMs: 500 },
  );
  assert.deepEqual(await project.containers(), {});
  assert.equal(await shown(project), 'one: meanwhile');
});

const MOUNTING = `services:
  web:
    image: shop:latest
    init: true
    command: httpd -f -h /app
    ports: ["127.0.0.1:8080:80"]
    env_file: .env
    secrets: [key]
    volumes: ["..:/app", "../../counter:/counter", "/cache"]
secrets: { key: { file: key.txt } }
`;

test('a take-over runs the compose files that the server runs, with their settings', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const web = (more: string) => `services:\n  web: { image: busybox, init: true, command: httpd -f, ${more} }\n`;
  const project = await addProject(fleet, 'blog', {
    'compose.yaml': web('ports: ["8085:80"]'),
    'server.yaml': web('ports: ["127.0.0.1:8086:80"], env_file: server.env'),
  });
  await using old = await runPlain(project, 'blog', {
    '.env': `COMPOSE_FILE=${fleet.work}/plain/blog/server.yaml`,
    'server.env': 'MODE=real',
  });
  const output = await project.must('up', 'blog', '--yes', '--allow-root', '--take-over', 'blog');
  assert.match(output, /The old project runs server\.yaml.*at 127\.0\.0\.1:8086/s);
  assert.match(await project.must('exec', 'blog', 'web', '--', 'env'), /MODE=real/);
  assert.deepEqual(await old.states(), ['web exited no']);
});

test('a stopped project moves in and out with its image, its files and its secrets', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const files = { 'deploy/compose.yaml': MOUNTING, 'index.html': 'one ', 'data.txt': 'seed ' };
  const project = await addProject(fleet, 'shop', files);
  await docker('pull', 'busybox');
  await docker('tag', 'busybox', 'shop:latest');
  const untracked = { '.env': 'TOKEN=token-of-the-server\n', 'key.txt': 'key-of-the-server', '../../counter': '' };
  await using old = await runPlain(project, 'shop', untracked, 'deploy');
  await old.compose('exec', 'web', 'sh', '-c', 'printf "written " | tee /app/data.txt /app/new /counter /cache/file');
  await old.compose('stop');
  await docker('commit', '--change', 'ENTRYPOINT ["false"]', 'deploy-web-1', 'shop:latest');
  await project.commit({ 'index.html': 'two ' });

  const { code, output } = await atTerminal(project, [
    'up',
    '--compose',
    'deploy/compose.yaml',
    '--take-over',
    'deploy',
    '--accept',
    'copy:../counter',
  ]);
  assert.equal(code, 0, output);
  assert.match(output, /The server had changed data\.txt\./);
  const secrets = 'cat /app/deploy/.env /run/secrets/key; echo " $TOKEN"';
  const read = ['sh', '-c', `cd /app; cat index.html data.txt new /counter /cache/file; ${secrets}`];
  const expected = `two ${'written '.repeat(4)}TOKEN=token-of-the-server\nkey-of-the-server token-of-the-server`;
  assert.equal(await docker('exec', (await project.containers())['web']?.id ?? '', ...read), expected);

  await docker('tag', 'busybox', 'shop:latest');
  await using out = await moveOut(project);
  assert.equal(await out.compose('exec', 'web', ...read), expected);
  assert.equal(gunzipSync(await readFile(out.backup)).includes('of-the-server'), false);
});

test('a lone Dockerfile moves out', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const Dockerfile = 'FROM busybox\nVOLUME /data\nEXPOSE 80\nCMD ["httpd", "-f", "-h", "/data"]\n';
  const project = await addProject(fleet, 'lone', { Dockerfile });
  await project.must('up', 'lone', '--yes', '--allow-root', '--env', 'WORD=a $b');
  await project.must('exec', 'lone', '--', 'sh', '-c', 'echo kept > /data/index.html');
  await using out = await moveOut(project);
  assert.equal(await out.compose('exec', 'app', 'sh', '-c', 'cat /data/index.html; echo $WORD'), 'kept\na $b');
  assert.match(await out.compose('port', 'app', '80'), /^127\.0\.0\.1:/);
});

test('a take-over keeps nginx-proxy’s password, asks about other tools, and stops the old project again', {
  skip,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const web = {
    image: 'busybox',
    init: true,
    command: 'httpd -f',
    expose: [80],
    environment: { VIRTUAL_HOST: 'wiki.localhost' },
    labels: { 'coolify.managed': 'true' },
    volumes: ['pages:/pages'],
  };
  const file = JSON.stringify({ services: { web }, volumes: { pages: {} } });
  const project = await addProject(fleet, 'wiki', { 'compose.yaml': file });
  await using old = await runPlain(project, 'wiki');
  await using tools = new AsyncDisposableStack();
  tools.defer(async () => void (await docker('rm', '--force', '--volumes', 'saver', 'front')));
  await docker('run', '--detach', '--name', 'saver', '--volume', 'wiki_pages:/in:ro', 'busybox', 'sleep', '1d');
  const passwords = '/etc/nginx/htpasswd';
  await docker('run', '--name', 'front', '--volume', passwords, 'busybox', 'touch', `${passwords}/wiki.localhost`);

  const asked = await refusalOf(project, 'up', 'wiki', '--yes', '--allow-root', '--take-over', 'wiki');
  assert.match(asked, /--accept outside-tool:coolify --accept outside-tool:saver/);
  await project.must('up', 'wiki', '--accept', 'outside-tool:coolify', '--accept', 'outside-tool:saver');
  assert.equal((await fetch(await project.url())).status, 401);

  const incidents = async () => JSON.stringify(await fleet.client.incidents());
  await old.compose('up', '--detach', '--force-recreate');
  await until(incidents, (one) => one.includes('old-containers-restarted'), { limitMs: 60_000, againMs: 500 });
  assert.deepEqual(await old.states(), ['web exited no']);
  await old.compose('down');
  await until(incidents, (one) => !one.includes('old-containers-restarted'), { limitMs: 60_000, againMs: 500 });
});

const ARRIVING = `services:
  seed: { image: busybox, command: sh -c "echo seeded >> /data/all", volumes: ["./data:/data"] }
  admin: { image: busybox, init: true, command: httpd -f -h /etc, ports: ["127.0.0.1:8088:80"] }
  web:
    image: busybox
    init: true
    command: httpd -f -h /etc
    ports: ["127.0.0.1:8087:80"]
    volumes: ["./data:/data", "./keys:/keys:ro", "../inbox:/inbox:ro"]
`;

test('a project that is down arrives from its folder with its data, and its keys stay secret', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'notes', { 'compose.yaml': ARRIVING, '.gitignore': 'data\nkeys\n' });
  const write = async (path: string, text: string): Promise<void> => {
    await mkdir(dirname(join(project.repository, path)), { recursive: true });
    await writeFile(join(project.repository, path), text, { mode: 0o600 });
  };
  await write('data/all', 'years\n');
  await write('../inbox/letter', 'letter');
  for (const name of ['ann', 'bob']) await write(`keys/${name}`, `private-key-of-${name}\n`);
  const first = ['up', 'notes', '--yes', '--allow-root', '--website', 'web:80'];
  assert.match(await refusalOf(project, ...first), /would mount \.\/data with.* create && idunn .*--take-over /s);

  const plain = ['compose', '-p', 'notes', '-f', join(project.repository, 'compose.yaml')];
  await docker(...plain, 'create');
  await using _ = { [Symbol.asyncDispose]: async () => void (await docker(...plain, 'down')) };
  assert.match(await refusalOf(project, ...first, '--take-over', 'notes'), /--accept copy:\.\.\/inbox/);
  await project.must('up', 'notes', '--accept', 'copy:../inbox');
  const inWeb = (line: string) => project.must('exec', 'notes', 'web', '--', 'sh', '-c', line);
  await project.must('domain', 'allow', 'notes', '127.0.0.1');
  assert.match(
    await inWeb('cat /data/all /keys/ann; stat -c %a /keys/ann'),
    /^years\nseeded\nprivate-key-of-ann\n600\b/,
  );
  const backup = join(fleet.work, 'notes.tar.gz');
  await project.must('backup', 'notes', '--to', backup);
  assert.equal(gunzipSync(await readFile(backup)).includes('private-key-of'), false);

  await write('keys/ann', 'rotated\n');
  await rm(join(project.repository, 'keys/bob'));
  await project.must('up', 'notes', '--yes');
  assert.equal((await inWeb('cat /keys/ann; ls /keys')).trim(), 'rotated\nann');

  await docker('run', '--rm', '--volume', 'restored:/in', 'busybox', 'touch', '/in/years');
  const named = `${ARRIVING.replace('"./keys', '"more:/more", "./keys')}volumes: { more: { name: restored } }\n`;
  await project.commit({ 'compose.yaml': named });
  assert.match(await refusalOf(project, 'up', 'notes', '--yes'), /external: true.*--accept ignore:volume:restored/s);
});
