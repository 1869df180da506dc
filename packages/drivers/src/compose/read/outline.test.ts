import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ProjectOutline } from '@idunn/config';
import type { ProjectOrder } from '@idunn/release';
import { modelSchema } from '../model.ts';
import { TREE_PATH } from '../names.ts';
import { anonymousVolume } from '../run/storage.ts';
import { abandonedAnonymous, abandonedData } from './abandoned.ts';
import { chooseFiles } from './choose-files.ts';
import { outlineOf } from './outline.ts';
import { type Tracked, trackedAt } from './tree.ts';

const PROJECT = { files: ['compose.yaml'], profiles: [], untracked: {} };
const TRACKED: Readonly<Record<string, Tracked>> = { '': 'directory', uploads: 'directory', 'app.conf': 'file' };

function outline(model: object, more: Partial<ProjectOrder> = {}): ProjectOutline {
  const given = { environment: {}, secrets: [], generated: [], grants: ['root'] };
  const order = { ...PROJECT, ...given, target: 'shop', website: null, routeAddresses: [], ...more };
  const values = { variables: {}, secrets: [], redact: String };
  const reading = { target: 'shop', tree: '', project: { ...PROJECT, untracked: order.untracked }, values };
  const inspection = {
    reading,
    model: modelSchema.parse(model),
    required: [],
    unset: [],
    madeFiles: [],
    text: '',
    hasDotEnv: false,
  };
  const made = outlineOf(order, inspection, (path) => TRACKED[path] ?? 'untracked');
  if (!made.ok) throw new Error(made.refusal.reason);
  return made.value;
}

function folder(context: TestContext, files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'idunn-read-'));
  context.after(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

const bind = (path: string) => ({ type: 'bind', source: join(TREE_PATH, path), target: `/app/${path}` });
const withVolume = (service: string, name: string) => ({
  services: { [service]: { image: 'db', volumes: [{ type: 'volume', source: name, target: '/db' }] } },
  volumes: { [name]: {} },
});

const published = (port: number, target: number) => ({ target, published: String(port) });
const WITH_VPN = {
  services: {
    web: { image: 'web' },
    vpn: { image: 'vpn', ports: [published(8080, 80)] },
    admin: { image: 'admin', network_mode: 'service:vpn' },
  },
};
/** A binding in which `admin` is a further website at this address. */
const withAdmin = (host: string, port: number, grants: readonly string[] = []): Partial<ProjectOrder> => ({
  website: { service: 'web', port: 80 },
  websites: { admin: { service: 'admin', port: 80 } },
  protectedWebsites: ['admin'],
  routeAddresses: [
    { host: '127.0.0.1', port: 3000 },
    { host, port },
  ],
  grants: ['root', ...grants],
});

test('a container that is only in internal networks publishes nothing, as under Docker', () => {
  const inner = { image: 'inner', networks: { back: null }, ports: [published(8123, 80)] };
  const portsWith = (back: object) =>
    outline({ services: { inner }, networks: { back } }, { grants: ['root', 'port:0.0.0.0:8123'] }).contract.ports;
  assert.deepEqual([portsWith({}).length, portsWith({ internal: true }).length], [1, 0]);
});

test('the plan says which websites the file publishes to other machines', () => {
  const publicWith = (ports: readonly object[]) => {
    const services = { ...WITH_VPN.services, web: { image: 'web', ports } };
    return outline({ services }, withAdmin('0.0.0.0', 8080)).contract.publicWebsites;
  };
  assert.deepEqual(publicWith([published(3000, 80)]), ['', 'admin']);
  assert.deepEqual(publicWith([{ ...published(3000, 80), host_ip: '127.0.0.1' }]), ['admin']);
  assert.deepEqual(publicWith([]), ['admin']);
});

test('a published port that is a website is no TCP port, and needs no grant', () => {
  for (const host of ['127.0.0.1', '0.0.0.0'])
    for (const grants of [[], ['port:127.0.0.1:8080'], ['port:0.0.0.0:8080']]) {
      const { contract, state, warnings } = outline(WITH_VPN, withAdmin(host, 8080, grants));
      assert.deepEqual([contract.ports, contract.grants, state.bypassesRoute, warnings], [[], ['root'], undefined, []]);
    }
});

test('a further website’s port stays published only with a grant, which is said if the website is protected', () => {
  const replaced = outline(WITH_VPN, withAdmin('127.0.0.1', 9000));
  assert.deepEqual([replaced.contract.ports, replaced.warnings], [[], []]);
  const both = outline(WITH_VPN, withAdmin('127.0.0.1', 9000, ['port:0.0.0.0:8080']));
  assert.deepEqual([both.contract.ports.length, both.state.bypassesRoute], [1, true]);
  assert.match(both.warnings.join(), /of the website admin do not apply at 0\.0\.0\.0:8080/);
});

test('a website that leads to an unknown service is refused', () => {
  const order = { ...withAdmin('127.0.0.1', 9000), websites: { admin: { service: 'adminer', port: 80 } } };
  assert.throws(() => outline(WITH_VPN, order), /admin leads to adminer, and the project’s services are web, vpn/);
});

test('the route replaces the website’s port and any at its own address, and the router gets the others', () => {
  const ports = [80, 443, 22].map((target) => ({ target, published: String(target) }));
  const model = { services: { proxy: { image: 'caddy', ports }, db: { image: 'db' } } };
  const routed = { website: { service: 'proxy', port: 80 }, routeAddresses: [{ host: '0.0.0.0', port: 443 }] };
  const { contract } = outline(model, { ...routed, grants: ['root', 'port:127.0.0.1:22'] });
  assert.deepEqual(contract.ports, [{ service: 'proxy', port: 22, listen: { host: '127.0.0.1', port: 22 } }]);
  assert.throws(() => outline(model, { ...routed, website: null }), /names no website/);
  assert.throws(() => outline(model, { ...routed, website: { service: 'web', port: 80 } }), /services are proxy, db/);
});

test('a binding may leave the ports without a grant closed', () => {
  const ports = [5432, 25].map((target) => ({ target, published: String(target) }));
  const [model, grants] = [{ services: { db: { image: 'db', ports } } }, ['root', 'port:0.0.0.0:25']];
  const { contract } = outline(model, { grants, closesOtherPorts: true });
  assert.deepEqual(
    contract.ports.map(({ port }) => port),
    [25],
  );
  assert.match(contract.changes.join(), /stays closed without --grant port:0.0.0.0:5432/);
  assert.throws(() => outline(model, { grants }), /5432/);
});

test('the outline has the containers, the directories that hold data, and time for every stop', () => {
  const volumes = ['uploads', 'app.conf', 'db', '../files'].map(bind);
  const web = { build: {}, volumes, depends_on: { migrate: { condition: 'service_completed_successfully' } } };
  const migrate = { image: 'a', stop_grace_period: '1m30s' };
  const { contract, state, graceMs } = outline({ services: { web, migrate, idle: { image: 'a', scale: 0 } } });
  assert.deepEqual(contract.services, [
    { name: 'web', image: null, isOneOff: false },
    { name: 'migrate', image: 'a', isOneOff: true },
  ]);
  assert.deepEqual(state.volumes, ['beside/1/2/files', 'files/db', 'files/uploads']);
  assert.match(contract.changes.join(), /holds .* \.\.\/files/);
  assert.equal(graceMs, 110_000);
});

test('a stored file in a writable mount is data, unless it is an env file or a secret', () => {
  const paths = ['app.yml', 'read.yml', '.env', 'uploads/users.json', 'uploads/password', 'uploads/app.env'];
  const untracked = Object.fromEntries(paths.map((path) => [path, { secret: path }]));
  const volumes = [bind('app.yml'), { ...bind('read.yml'), read_only: true }, bind('.env'), bind('uploads')];
  const secrets = { password: { file: `${TREE_PATH}/uploads/password` } };
  const { state } = outline({ services: { web: { image: 'a', volumes } }, secrets }, { untracked });
  assert.deepEqual(state.volumes, ['files/app.yml', 'files/uploads', 'files/uploads/users.json']);
});

test('mounted sources and a development server are named', () => {
  const web = { build: { context: TREE_PATH }, command: ['npm', 'run', 'dev'], volumes: [bind(''), bind('uploads')] };
  assert.match(
    outline({ services: { web } }).warnings.join('\n'),
    /^web mounts the sources \.\/ .*\n.*\(npm run dev\)\.$/,
  );
});

test('the plan names what does not run as it is written', () => {
  const web = { image: 'a', scale: 2, pre_stop: [{ command: ['drain'] }] };
  const services = { web, pool: { image: 'a', deploy: { replicas: 3 } }, ai: { provider: { type: 'model' } } };
  const routeAddresses = [{ host: '127.0.0.1', port: 80 }];
  const more = { website: { service: 'web', port: 80 }, routeAddresses, grants: ['root', 'provider:model'] };
  const { contract, warnings } = outline({ services }, more);
  assert.match(contract.changes.join('\n'), /hooks of web\.\n.*provider of ai,/);
  assert.deepEqual(contract.replicas, { web: 2 });
  assert.doesNotMatch(warnings.join(), /in no backup/);
});

test('data is abandoned with its volume’s name, with its service, or under a new mount', async (context) => {
  const anonymous = `volumes/${anonymousVolume('db', '/db')}`;
  const files = { 'volumes/old/a': 'x', [`${anonymous}/a`]: 'x', 'files/uploads/.keep': 'x', 'volumes/empty/a': '' };
  const places = { data: folder(context, files), tree: folder(context, { 'uploads/.keep': 'x' }) };
  const left = (before: object, after: object) => abandonedData(places, outline(before), outline(after));
  const plain = (service: string, more = {}) => ({ services: { [service]: { image: 'db', ...more } } });
  assert.deepEqual(await left(withVolume('a', 'old'), withVolume('a', 'new')), ['volumes/old']);
  assert.deepEqual(await left(withVolume('a', 'old'), withVolume('b', 'old')), []);
  assert.deepEqual(await left(withVolume('a', 'empty'), plain('a')), []);
  assert.deepEqual(await left(plain('db'), plain('postgres')), [anonymous]);
  assert.deepEqual(await left(plain('db'), withVolume('db', 'new')), [anonymous]);
  const uploading = plain('a', { volumes: [bind('uploads')] });
  assert.deepEqual(await left(uploading, plain('a')), []);
  writeFileSync(join(places.data, 'files/uploads/photo'), 'x');
  assert.deepEqual(await left(uploading, plain('a')), ['files/uploads']);
});

test('data is abandoned with a VOLUME that the next image lacks', async (context) => {
  const before = ['volumes/moved', 'volumes/kept', 'volumes/named', 'volumes/empty', 'files/uploads'];
  const data = folder(context, Object.fromEntries(before.map((one) => [`${one}/a`, one.endsWith('empty') ? '' : 'x'])));
  const left = await abandonedAnonymous(data, { before, after: ['volumes/kept'], declared: ['volumes/named'] });
  assert.deepEqual(left, ['volumes/moved']);
});

test('the files are those that Compose would take, or else the Dockerfile', (context) => {
  const chosen = (files: Record<string, string>) =>
    Object(chooseFiles(folder(context, files), { files: [] }, {})).value;
  const usual = { 'docker-compose.yml': '', 'docker-compose.override.yml': '', Dockerfile: '', 'prod.yml': '' };
  assert.deepEqual(chosen(usual), { files: ['docker-compose.yml', 'docker-compose.override.yml'] });
  assert.deepEqual(chosen({ ...usual, '.env': 'COMPOSE_FILE=./prod.yml' }), { files: ['prod.yml'] });
  assert.deepEqual(chosen({ Dockerfile: '' }), { files: [], dockerfile: 'Dockerfile' });
  assert.equal(chosen({ 'compose.yaml': '#'.repeat(2 * 1_024 ** 2) }), undefined);
});

test('a link leads out of the tree even if its target does not exist yet', (context) => {
  const tree = folder(context, { 'in/a': '' });
  const links = { inner: 'in', up: '..', dangling: '../nothing/here' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(tree, name));
  assert.deepEqual(
    ['inner/a', 'inner/new', 'up/new', 'dangling/new', '../x'].map((path) => trackedAt(tree, path)),
    ['file', 'untracked', 'outside', 'outside', 'outside'],
  );
});
