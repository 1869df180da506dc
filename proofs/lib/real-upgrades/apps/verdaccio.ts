// Verdaccio, a registry for npm: a single-page app with a signed token, and a folder for each package.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { type App, USER, upTo } from '../app.ts';
import { answers } from '../compose.ts';
import { dayOf, imageOf, node } from '../images.ts';
import type { Visitor } from '../visitor.ts';

const DAYS = {
  '5.32.2': '2024-09-14',
  '5.33.0': '2024-11-26',
  '6.0.5': '2024-12-23',
  '6.1.6': '2025-07-27',
  '6.2.9': '2026-02-28',
  '6.3.2': '2026-03-16',
  '6.4.0': '2026-04-08',
  '6.5.0': '2026-04-13',
};
const PRIVATE = upTo(10).map((n) => `@acme/part-${n}`);
const PUBLIC = ['acme-icons', 'acme-lint'];
const VERSIONS = ['1.0.0', '1.1.0', '2.0.0'];
const DATA = '/-/verdaccio/data';
const NPM = { 'user-agent': 'npm/10.9.0 node/v22.12.0 linux x64' };
/** An empty archive. */
const TARBALL = gzipSync(Buffer.alloc(1_024));

/** With its cache of HTML, 6.0 sends every browser to the address of its first request, which is not the check's. */
const CONFIG = `storage: /verdaccio/storage/data
web:
  title: Packages of Acme
  gravatar: false
  html_cache: false
auth:
  htpasswd:
    file: /verdaccio/storage/htpasswd
packages:
  '@acme/*':
    access: $authenticated
    publish: $authenticated
  '**':
    access: $all
    publish: $authenticated
log: { type: stdout, format: pretty, level: http }
`;

/** Sends what `npm publish` does. */
async function publish(user: Visitor, name: string, version: string): Promise<void> {
  const file = `${name.split('/').at(-1)}-${version}.tgz`;
  const dist = {
    shasum: createHash('sha1').update(TARBALL).digest('hex'),
    tarball: `${user.origin}/${name}/-/${file}`,
  };
  const readme = `# How to use ${name}`;
  const data = {
    _id: name,
    name,
    readme,
    'dist-tags': { latest: version },
    versions: { [version]: { name, version, description: `The package ${name}`, readme, dist } },
    _attachments: { [file]: { data: TARBALL.toString('base64'), length: TARBALL.length } },
  };
  await user.json(`/${name.replace('/', '%2f')}`, { method: 'PUT', data });
}

async function lookAt(visitor: Visitor, name: string): Promise<void> {
  await visitor.open(`/-/web/detail/${name}`);
  await visitor.json(`${DATA}/sidebar/${name}`);
}

/** `npm login`, which also registers a new user. Its token is another than the website's. */
async function logInWithNpm(npm: Visitor, headers = {}): Promise<Visitor> {
  const request = { method: 'PUT', headers, data: { name: USER.name, password: USER.password } };
  npm.useToken((await npm.json<{ token: string }>(`/-/user/org.couchdb.user:${USER.name}`, request)).token);
  return npm;
}

export const verdaccio: App = {
  name: 'verdaccio',
  isHeldOut: true,
  versions: ['5.32.2', '5.33.0', '6.0.5', '6.2.9', '6.3.2', '6.4.0'],
  port: 4873,
  image: (version) =>
    imageOf(node(`verdaccio@${version}`, dayOf(DAYS, version)), {
      Cmd: ['verdaccio', '--config', '/verdaccio/conf/config.yaml', '--listen', 'http://0.0.0.0:4873'],
      ExposedPorts: { '4873/tcp': {} },
      Volumes: { '/verdaccio/storage': {} },
    }),
  files: (image) => ({
    'conf/config.yaml': CONFIG,
    'compose.yaml': `volumes:
  storage:
services:
  web:
    image: ${image}
    restart: unless-stopped
    init: true
    environment:
      TZ: Europe/Oslo
    ports:
      - "4873:4873"
    volumes:
      - storage:/verdaccio/storage
      - ./conf:/verdaccio/conf:ro
    ${answers(4873, '/-/ping')}
`,
  }),
  async seed(site) {
    const user = await logInWithNpm(site.visitor());
    for (const name of [...PRIVATE, ...PUBLIC]) for (const version of VERSIONS) await publish(user, name, version);
  },
  async logIn(user) {
    await user.open('/');
    const data = { username: USER.name, password: USER.password };
    user.useToken((await user.json<{ token: string }>('/-/verdaccio/sec/login', { data })).token);
  },
  async browse(user) {
    await user.open('/');
    for (const path of ['packages', 'search/part']) await user.json(`${DATA}/${path}`);
    for (const name of PRIVATE.slice(0, 3)) await lookAt(user, name);
    const npm = await logInWithNpm(user.another(), { authorization: `Basic ${btoa(`${USER.name}:${USER.password}`)}` });
    for (const name of PRIVATE.slice(0, 3)) await npm.json(`/${name.replace('/', '%2f')}`, { headers: NPM });
  },
  async browseAnonymously(visitor) {
    await visitor.open('/');
    await visitor.json(`${DATA}/packages`);
    for (const name of PUBLIC) await lookAt(visitor, name);
    for (const path of ['/acme-lint/-/acme-lint-2.0.0.tgz', '/@acme%2fpart-1', '/robots.txt'])
      await visitor.fetch(path);
  },
  async checkData(user) {
    const listed = await user.json<{ name: string }[]>(`${DATA}/packages`);
    assert.deepEqual(listed.map(({ name }) => name).toSorted(), [...PRIVATE, ...PUBLIC].toSorted());
    const { versions } = await user.json<{ versions: object }>(`${DATA}/sidebar/@acme/part-1`);
    assert.deepEqual(Object.keys(versions), VERSIONS);
    assert.equal((await user.fetch('/acme-icons/-/acme-icons-1.0.0.tgz')).status, 200);
  },
  browserCheck: `await page.goto('/');
await page.getByTestId('header--button-login').click();
await page.fill('[name=username]', '${USER.name}');
await page.fill('[name=password]', '${USER.password}');
await page.locator('form button[type=submit]').click();
await page.getByText('@acme/part-1').first().waitFor();`,
};
