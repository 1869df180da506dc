// `idunn up --look` with the real Gitea in a Compose project, in a real browser.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { withWebsite } from '@idunn/config';
import { launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { ALL_ON_AGENT } from './lib/compose-agent.ts';
import { imageNamed } from './lib/compose-host/images.ts';
import { addImage } from './lib/compose-host/mirror.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, inEngine, type Project } from './lib/compose-project.ts';
import { GITEA, NO_GITEA } from './lib/gitea.ts';
import { askCopy, openLook } from './lib/look.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || NO_CHROMIUM || NO_GITEA;

const LIVE = 'http://127.0.0.1:3000';
const LOGIN = { name: 'ada', password: 'a-long-password' };

/** Gitea writes its `ROOT_URL` into pages, scripts and redirects. */
const ENTRYPOINT = `#!/bin/sh
set -e
mkdir -p /data/custom/conf
if [ ! -e /data/custom/conf/app.ini ]; then
  printf '%s\\n' 'I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true' '[server]' 'ROOT_URL = ${LIVE}/' 'DISABLE_SSH = true' \\
    '[database]' 'DB_TYPE = sqlite3' '[security]' 'INSTALL_LOCK = true' > /data/custom/conf/app.ini
  gitea migrate
  gitea admin user create --username ${LOGIN.name} --password ${LOGIN.password} --email a@example.org --admin
fi
exec gitea web
`;

const composeOf = (release: string): string => `services:
  web:
    image: forge:stable
    environment: { RELEASE: ${release} }
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["data:/data"]
volumes: { data: {} }
`;

async function api(path: string, body?: object): Promise<unknown> {
  const headers = {
    authorization: `Basic ${btoa(`${LOGIN.name}:${LOGIN.password}`)}`,
    'content-type': 'application/json',
  };
  const response = await fetch(`${LIVE}/api/v1${path}`, {
    headers,
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  assert.ok(response.ok, `${path} answered ${response.status}`);
  return response.json();
}

/** On an agent, a look needs the power `exec`. The tests' owner grants that when `idunn exec` asks for it. */
async function allowLooks(project: Project): Promise<void> {
  if (ALL_ON_AGENT) await project.must('exec', project.name, '--container', 'web', '--', 'true');
}

const liveIssues = async (): Promise<string[]> =>
  ((await api('/repos/ada/shop/issues')) as { title: string }[]).map(({ title }) => title);

test('the operator uses Gitea on a copy, and production gets no write', { skip }, async (t) => {
  // Chromium drops its requests when an address of the host changes, as when a container's link gets one for IPv6.
  await writeFile('/proc/sys/net/ipv6/conf/default/disable_ipv6', '1').catch(() => {});
  const fleet = await composeFleet(t);
  const { layers, config } = imageNamed('busybox', 'latest') ?? assert.fail('no image of busybox');
  const programs = { '/usr/bin/gitea': GITEA, '/usr/bin/git': '/usr/bin/git' };
  const Env = ['PATH=/usr/bin:/bin', 'GITEA_WORK_DIR=/data', 'HOME=/data', 'USER=root'];
  const layer = { programs, texts: { '/usr/bin/entrypoint': ENTRYPOINT } };
  const image = { layers: [...layers, layer], config: { ...config, Env, Cmd: ['entrypoint'] } };
  await Promise.all([addImage('forge', 'stable', image), fleet.daemon()]);
  const forge = await addProject(fleet, 'forge', { 'compose.yaml': composeOf('one') });
  await forge.firstUp();
  await allowLooks(forge);
  await api('/user/repos', { name: 'shop', private: true });
  await api('/repos/ada/shop/issues', { title: 'A real issue' });
  const before = await forge.containers();

  await forge.commit({ 'compose.yaml': composeOf('two') });
  const look = await openLook(t, fleet, 'forge', forge.repository);
  await using browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 1200, height: 760 } });
  page.setDefaultTimeout(60_000);
  const reached: string[] = [];
  page.on('request', (request) => request.url().startsWith(LIVE) && reached.push(request.url()));
  page.on('requestfailed', (request) => t.diagnostic(`${request.url()}: ${request.failure()?.errorText}`));
  await page.goto(`${look.address.url}user/login`);
  await page.fill('[name=user_name]', LOGIN.name);
  await page.fill('[name=password]', LOGIN.password);
  await page.press('[name=password]', 'Enter');
  await page.locator('#dashboard-repo-list').getByText('ada/shop').waitFor();
  await page.goto(`${look.address.url}ada/shop/issues/new`);
  await page.fill('#issue_title', 'Only on the copy');
  await page.getByRole('button', { name: 'Create Issue' }).click();
  await page.waitForURL(/issues\/2$/);
  await page.goto(`${look.address.url}ada/shop/issues`);
  for (const title of ['A real issue', 'Only on the copy']) await page.getByText(title).waitFor();
  assert.match(await page.title(), /^\[COPY\] Issues/);
  assert.ok(!(await page.content()).includes('127.0.0.1:3000'), 'no address of the live site is left in the page');
  const shots = process.env['IDUNN_PAGE_REPORT'];
  if (shots) await page.screenshot({ path: join(shots, 'look-gitea.png') });
  assert.deepEqual(reached, []);
  assert.deepEqual(await liveIssues(), ['A real issue']);
  assert.deepEqual(await forge.containers(), before);

  await api('/repos/ada/shop/issues', { title: 'Written during the look' });
  await forge.must('up', 'forge', '--go-live');
  assert.notEqual((await forge.containers())['web']?.id, before['web']?.id);
  assert.deepEqual(await liveIssues(), ['Written during the look', 'A real issue']);
  await look.ended;
  await until(
    () => inEngine(fleet, 'container'),
    (containers) => containers.length === 1,
    { againMs: 500 },
  );
});

const SHOP = `services:
  web:
    image: shop:stable
    init: true
    command: >-
      sh -c 'echo web $$VERSION > /tmp/index.html;
      head -c 3000000 /dev/zero > /tmp/large.bin; exec httpd -f -h /tmp'
    ports: ["127.0.0.1:8080:80"]
    volumes: ["data:/data"]
  api:
    image: shop:stable
    init: true
    command: >-
      sh -c 'echo api $$VERSION of http://127.0.0.1:8080/ > /tmp/index.html;
      date >> /data/starts; exec httpd -f -h /tmp'
    volumes: ["data:/data"]
volumes: { data: {} }
`;

async function publishShop(version: number): Promise<void> {
  const { layers, config } = imageNamed('busybox', 'latest') ?? assert.fail('no image of busybox');
  await addImage('shop', 'stable', {
    layers,
    config: { ...config, Env: ['PATH=/usr/bin:/bin', `VERSION=${version}`] },
  });
}

test('a followed tag waits for a look at all its websites', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await Promise.all([publishShop(1), fleet.daemon()]);
  const shop = await addProject(fleet, 'shop', { 'compose.yaml': SHOP });
  await shop.firstUp();
  await allowLooks(shop);
  const file = join(fleet.directory, 'bindings/shop.toml');
  const binding = withWebsite(await readFile(file, 'utf8'), 'api', {
    to: 'api:80',
    listen: { host: '127.0.0.1', port: 8081 },
  });
  await writeFile(file, binding.replace(/^\[rehearsal\]\n/m, '$&look = true\n'));
  const liveText = async () => (await fetch(await shop.url())).text();

  await publishShop(2);
  await shop.must('up', 'shop', '--follow-tags', `${new Date().toISOString().slice(11, 16)} UTC`);
  await until(
    () => shop.must('status', 'shop'),
    (status) => /waits for a look: .*a new image for shop:stable/.test(status),
    { limitMs: 180_000, againMs: 3_000 },
  );
  assert.equal(await liveText(), 'web 1\n');

  const look = await openLook(t, fleet, 'shop', shop.repository);
  const [web = '', api = ''] = look.address.websites.map(({ url }) => url);
  assert.match(await askCopy(web), /web 2/);
  assert.ok((await askCopy(api)).includes(`api 2 of ${web}`));
  assert.equal((await askCopy(`${web}large.bin`)).length, 3_000_000);
  await shop.must('up', 'shop', '--go-live');
  assert.equal(await liveText(), 'web 2\n');
});
