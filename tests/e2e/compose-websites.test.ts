import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { DomainList, PreviewList, Status } from '@idunn/client';
import { ALL_ON_AGENT } from './lib/compose-agent.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { previewedProject } from './lib/compose-preview.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';
import { promoteWithKeys } from './lib/guard.ts';
import { sitePorts } from './lib/named-sites.ts';

const skip = await enterComposeHost();

const LOGIN = 'guest:quince jam';

/** A container that answers `NAME VERSION` at `/`, and `NAME under api` at `/api/`. */
const service = (name: string, port: number, version: string): string => `  ${name}:
    image: busybox
    init: true
    expose: [${port}]
    command:
      - sh
      - -c
      - mkdir -p /tmp/api && cd /tmp && printf '${name} ${version}' > index.html &&
        printf '${name} under api' > api/index.html && exec httpd -f -p ${port}
`;
const shop = (version: string, hasAdmin = true): Files => ({
  'compose.yaml': [
    'services:\n',
    service('web', 8080, version),
    service('api', 8000, version),
    hasAdmin ? service('admin', 9000, version) : '',
  ].join(''),
});

/** The status and the text at a URL. Every name is looked for on loopback. */
function visit(url: string, auth?: string): Promise<string> {
  const { host, port, pathname: path } = new URL(url);
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path, headers: { host }, auth, agent: false }, (answer) =>
      resolve(text(answer).then((body) => (answer.statusCode === 200 ? body : String(answer.statusCode)))),
    ).on('error', reject);
  });
}

function setPassword({ fleet }: Project, ...words: readonly string[]): Promise<string> {
  const line = [fleet.command, '--fleet', fleet.directory, 'password', 'set', 'shop', ...words];
  return new Promise((resolve, reject) => {
    const child = execFile(process.execPath, line, (error, out, err) =>
      error ? reject(new Error(out + err)) : resolve(out),
    );
    child.stdin?.end('quince jam\n');
  });
}

async function urlsOf(project: Project, target: string): Promise<Record<string, string>> {
  const { targets }: Status = JSON.parse((await project.idunn('status', target, '--json')).out);
  return Object.fromEntries(targets[0]?.project?.websites?.map(({ name, urls }) => [name, urls[0] ?? '']) ?? []);
}

test('a project gets several websites, protects them, and keeps them in a rollback', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const project = await addProject(fleet, 'shop', shop('v1', false));
  const { must, idunn } = project;
  const port = sitePorts(fleet).httpPort;
  const at = (address: string): string => `http://${address.replace(/\/|$/, `:${port}/`)}`;
  const ids = async (): Promise<string[]> =>
    Object.values(await project.containers())
      .map(({ id }) => id)
      .toSorted();
  await fleet.daemon();
  await must('up', 'shop', '--yes', '--allow-root', '--website', 'none');
  await project.commit(shop('v2'));
  await must('up', 'shop', '--accept', 'local-proxy');
  const before = await ids();

  await t.test('a project without a website must be told the container', async () => {
    assert.match((await idunn('domain', 'add', 'shop', 'shop.localhost')).err, /--to \w+:\d+ or --to/);
    assert.match((await idunn('domain', 'add', 'shop', 'a.localhost', '--to', 'db')).err, /has no service db/);
    await must('domain', 'add', 'shop', `127.0.0.1:${port}`, '--to', 'web');
    assert.equal(await visit(at('127.0.0.1')), 'web v2');
  });

  // With a name under [route], further domains use its port, and need no certificate authority.
  const file = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace('[route]\n', '[route]\nnames = ["shop.localhost"]\n'));

  await t.test('domains and paths lead to their containers, and replace none', async () => {
    await must('domain', 'add', 'shop', 'api.localhost', '--to', 'api:8000', '--health', '/api/', '--no-restart');
    await must('domain', 'add', 'shop', 'shop.localhost/api', '--to', 'api', '--strip-prefix', '--no-restart');
    const output = await must('domain', 'add', 'shop', 'admin.localhost', '--to', 'admin');
    assert.match(output, /Added admin.localhost, which leads to admin:9000/);
    assert.match(output, /shop.localhost:\d+\/api +api-2 +to api:8000 +open/);
    const addresses = ['shop.localhost', 'api.localhost/api/', 'shop.localhost/api/', 'admin.localhost'];
    assert.deepEqual(await Promise.all(addresses.map((one) => visit(at(one)))), [
      'web v2',
      'api under api',
      'api v2',
      'admin v2',
    ]);
    assert.deepEqual(await ids(), before);
  });

  await t.test('each website has its own password and allowed addresses', async () => {
    const output = await setPassword(project, '--website', 'admin.localhost', '--no-restart');
    assert.match(output, /The website web \(shop.localhost\) is NOT protected/);
    assert.match((await project.idunn('domain', 'allow', 'shop', '::1', '192.0.2.300')).err, /2\.300 is no IP address/);
    await must('domain', 'allow', 'shop', '192.0.2.0/24', '--website', 'api', '--no-restart');
    assert.match(
      await must('domain', 'add', 'shop', 'shop.localhost/admin', '--to', 'admin', '--strip-prefix'),
      /same password as admin/,
    );
    for (const address of ['admin.localhost', 'shop.localhost/admin/'])
      assert.deepEqual([await visit(at(address)), await visit(at(address), LOGIN)], ['401', 'admin v2']);
    assert.deepEqual([await visit(at('api.localhost')), await visit(at('shop.localhost'))], ['403', 'web v2']);
    assert.deepEqual(await ids(), before);

    const { websites = [] }: DomainList = JSON.parse((await idunn('domain', 'list', 'shop', '--json')).out);
    assert.partialDeepStrictEqual(websites, [
      { name: 'web', to: 'web:8080', state: 'live', password: null },
      { name: 'api', health: '/api/', state: 'live', allow: { addresses: ['192.0.2.0/24'], state: 'live' } },
      { name: 'admin', password: { user: 'guest', state: 'live' } },
    ]);
    const shown = [await must('status'), await must('plan', 'shop'), (await idunn('doctor')).out];
    for (const lines of shown) assert.match(lines, /admin.localhost.* to admin:9000;? +password/);
  });

  await t.test('a login replaces one website’s password, and no container', async () => {
    const page = `\n[page]\nlisten = { port = ${port + 1} }\norigin = "https://idunn.localhost"\n`;
    await appendFile(join(fleet.directory, 'fleet.toml'), page);
    assert.match(
      await must('domain', 'login', 'shop', '--website', 'admin', '--open', '/api'),
      /replaces the password/,
    );
    const addresses = ['admin.localhost', 'admin.localhost/api/', 'shop.localhost'];
    const answers = await Promise.all(addresses.map((one) => visit(at(one), LOGIN)));
    assert.deepEqual([answers, await ids()], [['401', 'admin under api', 'web v2'], before]);
    assert.match(await must('status'), /admin.localhost.* to admin:9000 +login/);
  });

  await t.test('a rollback keeps today’s websites, and names those whose container it lacks', async () => {
    assert.match(await must('rollback', 'shop'), /no service admin, so it does not serve the website admin/);
    const addresses = ['shop.localhost', 'shop.localhost/api/', 'api.localhost', 'admin.localhost'];
    assert.deepEqual(await Promise.all(addresses.map((one) => visit(at(one)))), ['web v1', 'api v1', '403', '421']);
  });

  await t.test('a website is removed by its address or its name', async () => {
    await must('domain', 'remove', 'shop', 'shop.localhost/api', 'admin', 'admin-2');
    assert.deepEqual(Object.keys(await urlsOf(project, 'shop')), ['web', 'api']);
    assert.equal(await visit(at('shop.localhost/api/')), 'web under api');
  });
});

test('a staging and a preview have every website', { skip: skip || ALL_ON_AGENT }, async (t) => {
  const project = await previewedProject(t, shop('v1'), '--website', 'web:8080');
  const { fleet, must } = project;
  const port = sitePorts(fleet).httpPort;
  await project.allow('');
  const path = `listen = { port = ${new URL(await project.url()).port} }\nprefixes = ["/api"]`;
  await appendFile(join(fleet.directory, 'bindings/shop.toml'), `[compose.websites.api]\nto = "api:8000"\n${path}\n`);
  await must('domain', 'add', 'shop', `127.0.0.1:${port}`, '--to', 'admin', '--no-restart');
  await setPassword(project, '--website', 'admin');

  await project.push('change', shop('v2'));
  await must('preview', 'up');
  const { previews, login }: PreviewList = JSON.parse((await project.idunn('preview', 'list', '--json')).out);
  const { url, websites = [] } = previews[0] ?? assert.fail('no preview');
  const [api = '', admin = ''] = websites.map((website) => website.url);
  assert.deepEqual([api, admin], [`${url}/api`, url.replace('.', '-admin.')]);
  const auth = `preview:${login?.password}`;
  assert.deepEqual(
    [await visit(admin), await visit(admin, auth), await visit(`${api}/`, auth)],
    ['401', 'admin v2', 'api under api'],
  );
  await must('preview', 'down');

  await must('ladder', 'add', 'staging');
  const staged = await urlsOf(project, 'shop-staging');
  assert.equal(staged['api'], `${staged['web']}/api`);
  assert.deepEqual(
    [await visit(staged['admin'] ?? ''), await visit(staged['admin'] ?? '', LOGIN)],
    ['401', 'admin v1'],
  );
  await project.push('main', shop('v3'));
  await must('up', 'shop-staging');
  await promoteWithKeys(must, 'staging');
  assert.equal(await visit(`http://127.0.0.1:${port}`, LOGIN), 'admin v3');
});
