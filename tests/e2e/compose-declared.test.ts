// The first `up` proposes the websites that a compose file declares for other proxies, and keeps their protections.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { type AxeReport, inspect, linkOf } from '../../proofs/lib/page/visit.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, projectAt } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** A container that serves `page` at `/`. The shell fills in the variables of that text. */
const site = (page: string, port: number, more: object = {}) => ({
  image: 'busybox',
  init: true,
  command: ['sh', '-c', `mkdir /www; echo ${page} > /www/index.html; exec httpd -f -p ${port} -h /www`],
  ...more,
});

/** JSON is YAML. */
const composeFile = (services: object) => ({ 'compose.yaml': JSON.stringify({ services }) });

async function visit(url: string): Promise<string> {
  const response = await fetch(url);
  const body = await response.text();
  return response.ok ? body.trim() : String(response.status);
}

const urlIn = (output: string, website: string): string =>
  new RegExp(`The website ${website} is \\S+, at (\\S+)\\.$`, 'm').exec(output)?.[1] ?? assert.fail(output);

test('Traefik’s labels become websites, and no protection is lost without a waiver', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const routed = (name: string, port: number, rule: string, more: object = {}) =>
    site(name, port, { expose: [port], labels: { [`traefik.http.routers.${name}.rule`]: rule, ...more } });
  const services = {
    proxy: { image: 'traefik:v3', ports: ['80:80', '443:443'], volumes: ['/var/run/docker.sock:/var/run/docker.sock'] },
    web: { ...routed('web', 3000, 'Host(`shop.localhost`)'), depends_on: ['proxy'] },
    api: routed('api', 8000, 'Host(`shop.localhost`) && PathPrefix(`/api`)', {
      'traefik.http.routers.api.middlewares': 'cut',
      'traefik.http.middlewares.cut.stripprefix.prefixes': '/api',
    }),
    admin: routed('admin', 8080, 'Host(`admin.shop.localhost`)', {
      'traefik.http.routers.admin.middlewares': 'gate,local',
      'traefik.http.middlewares.gate.basicauth.users': 'ada:$$apr1$$salt$$abcdefghijklmnopqrstuv',
      'traefik.http.middlewares.local.ipallowlist.sourcerange': '127.0.0.1/32',
    }),
  };
  const project = await addProject(fleet, 'shop', composeFile(services));
  const first = await project.must('up', 'shop', '--yes', '--allow-root', '--leave-out', 'proxy');
  const [web, admin] = [await project.url(), urlIn(first, 'admin')];
  assert.deepEqual([await visit(web), await visit(`${web}/api/`), await visit(admin)], ['web', 'api', '401']);
  assert.match(first, /idunn domain add shop shop\.localhost --to web\n.*admin\.shop\.localhost --to admin\n/);
  assert.match(first, /idunn password set shop --website admin/);
  assert.deepEqual(Object.keys(await project.containers()).toSorted(), ['admin', 'api', 'web']);
  const binding = await readFile(join(fleet.directory, 'bindings/shop.toml'), 'utf8');
  assert.match(binding, /allow = \["127\.0\.0\.1\/32"\]/);
  assert.doesNotMatch(binding + first, /abcdefgh|names = /);

  const guarded = routed('web', 3000, 'Host(`shop.localhost`) || Host(`new.localhost`)', {
    'traefik.http.routers.web.middlewares': 'authelia@file',
  });
  await project.commit(composeFile({ ...services, web: guarded }));
  const refused = await project.idunn('up', 'shop');
  assert.notEqual(refused.code, 0);
  assert.match(refused.out + refused.err, /web relies on Traefik[^]*--grant unprotected:web:authelia@file/);
  const waived = await project.must('up', 'shop', '--grant', 'unprotected:web:authelia@file');
  assert.match(waived, /idunn domain add shop new\.localhost --to web:3000/);
  assert.deepEqual([await visit(web), await visit(admin)], ['web', '401']);

  // Without the waiver, the project is like one that an older Idunn has deployed.
  const file = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(', "unprotected:web:authelia@file"', ''));
  await project.commit({});
  assert.match(await project.must('up', 'shop'), /warning: web relies on Traefik/);
  await until(
    () => fleet.client.incidents(),
    (answer) => answer.ok && answer.value.incidents.some(({ code }) => code === 'protection-dropped'),
    { againMs: 1_000, limitMs: 60_000 },
  );
});

test('each site of a Coolify template is a website, and its variables hold its own address', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const page = '$$SERVICE_URL_PAGES $$SERVICE_FQDN_API';
  const project = await addProject(
    fleet,
    'wiki',
    composeFile({
      api: site(page, 8000, { environment: ['SERVICE_URL_API_8000'] }),
      pages: site(page, 3000, { environment: ['SERVICE_URL_PAGES_3000', 'API_URL=http://api:8000'] }),
    }),
  );
  const api = urlIn(await project.firstUp(), 'api');
  const expected = `${await project.url()} ${new URL(api).host}`;
  assert.deepEqual([await visit(await project.url()), await visit(api)], [expected, expected]);
});

test('--yes guesses no website, and a further port becomes one only if it answers HTTP', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(
    fleet,
    'shelf',
    composeFile({
      api: site('api', 8000, { ports: ['18000:8000'] }),
      echo: { image: 'busybox', init: true, command: 'nc -lk -p 7000 -e echo hello', ports: ['17000:7000'] },
      pages: site('pages', 80, { ports: ['18080:80'] }),
    }),
  );
  const refused = await project.idunn('up', 'shelf', '--yes', '--allow-root');
  assert.notEqual(refused.code, 0);
  assert.match(refused.out + refused.err, /--website api:8000[^]*--website pages:80/);

  const output = await project.must('up', 'shelf', '--yes', '--allow-root', '--website', 'pages');
  assert.deepEqual(output.match(/\S+(?= answers HTTP)/g), ['api:8000']);
  const binding = await readFile(join(fleet.directory, 'bindings/shelf.toml'), 'utf8');
  assert.deepEqual(binding.match(/(?<=^to = ").*(?=")/gm), ['api:8000']);
  assert.deepEqual([await visit('http://127.0.0.1:18080'), await visit('http://127.0.0.1:18000')], ['pages', 'api']);

  // The website moves away, and its published port must not stay as a way past its protection.
  await project.must('domain', 'add', 'shelf', '127.0.0.1:18001', '--to', 'api');
  assert.equal(await visit('http://127.0.0.1:18000'), 'api');
  const allow = ['domain', 'allow', 'shelf', '203.0.113.7', '--website', 'api'];
  assert.match((await project.idunn(...allow)).err, /first run idunn up shelf --accept local-proxy/);
  await project.must('up', 'shelf', '--accept', 'local-proxy');
  const protection = await project.must(...allow);
  assert.match(protection, /Port 18000 of the compose file is closed/);
  await assert.rejects(fetch('http://127.0.0.1:18000'));
  await project.must('up', 'shelf', '--grant', 'port:127.0.0.1:18000');
  assert.match((await project.idunn('doctor')).out, /api:8000 of shelf also answers at 127.0.0.1:18000/);
});

test('the page proposes the same websites, and asks if the file shows none', {
  skip: skip || NO_CHROMIUM,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  await using browser = await launchBrowser();
  const link = await linkOf(fleet, t, '--role', 'operate');
  const { page } = await openTab(browser, new URL(link).origin);
  await page.goto(link);
  await page.getByRole('navigation').first().waitFor();
  await page.goto('/new');
  await page.getByRole('radio', { name: 'Compose file' }).check();
  await page.getByLabel('Name', { exact: true }).fill('shop');
  async function check(web: object, admin: object): Promise<void> {
    const services = {
      web: site('web', 80, { expose: [80], ...web }),
      admin: site('admin', 81, { expose: [81], ...admin }),
    };
    await page.getByLabel('Text of the compose file').fill(composeFile(services)['compose.yaml']);
    await page.getByRole('button', { name: 'Continue' }).click();
  }
  await check({}, {});
  await page.getByText('name one of web:80, admin:81').waitFor();

  const environment = { VIRTUAL_HOST: 'shop.localhost' };
  const labels = {
    caddy: 'shop.localhost',
    'caddy.reverse_proxy': '/admin/* {{upstreams 81}}',
    'caddy.basic_auth.ada': 'x',
  };
  await check({ environment }, { labels });
  await page.getByText('shop.localhost/admin leads to admin:81, for a password').waitFor();
  const audience = page.getByLabel('Who can open it');
  assert.equal(await audience.inputValue(), 'declared');
  const report: AxeReport = {};
  await inspect(page, 'Declared websites', report, process.env['IDUNN_PAGE_REPORT']);
  assert.deepEqual(
    Object.values(report).flatMap(({ violations }) => violations),
    [],
  );

  await audience.selectOption('server');
  await page.getByRole('button', { name: 'Deploy shop' }).click();
  await page.getByRole('list', { name: 'Steps' }).getByText('switch passed').waitFor({ timeout: 120_000 });
  const url = await projectAt(fleet, 'shop', fleet.work).url();
  assert.deepEqual([await visit(url), await visit(`${url}/admin/`)], ['web', '401']);
});
