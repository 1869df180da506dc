import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import type { ComposeModel, ModelService } from '../model.ts';
import { type ProjectPlacement, TREE_PATH } from '../names.ts';
import { modelForCompose } from './compose-up.ts';
import { stayingContainers, withDigests } from './digests.ts';
import { implicitVolumes } from './mounts.ts';
import { withSubpaths } from './nested-mounts.ts';
import { rewriteModel } from './rewrite.ts';
import { mapValues, RUN_LABEL } from './services.ts';
import { anonymousVolume } from './storage.ts';

const LIVE: ProjectPlacement = {
  target: 'shop',
  name: 'idunn_f_shop',
  data: '/s/data',
  privateDirectory: '/run/p',
  isCopy: false,
};
const ON_DEFAULT = { networks: { default: null } };

function rewritten(model: ComposeModel, { isCopy = false, volumes = [] as string[] } = {}): ComposeModel {
  const images = mapValues(model.services, ({ image }, name) => ({
    id: digestBytes(name),
    name: image ?? name,
    pulledAs: null,
    volumes,
    ports: [],
  }));
  const uploads = new Map([['.env', Buffer.from('A=1')]]);
  return rewriteModel(model, 'f', { placement: { ...LIVE, isCopy }, images, uploads, resolve: (path) => path });
}

test('a service runs its sealed image, under no fixed name, policy or TCP port', () => {
  const udp = { target: 53, published: '53', protocol: 'udp', host_ip: '127.0.0.1' };
  const web = {
    ...ON_DEFAULT,
    build: { context: TREE_PATH },
    container_name: 'site',
    restart: 'always',
    deploy: { replicas: 1, restart_policy: { condition: 'any' } },
    ports: [{ target: 80, published: '80', protocol: 'tcp' }, udp],
  };
  const model = { services: { web, tap: { network_mode: 'container:site' } }, networks: { default: { name: 'x' } } };
  const { services, networks } = rewritten(model);
  assert.deepEqual(services['web'], {
    image: digestBytes('web'),
    pull_policy: 'never',
    restart: 'no',
    deploy: { replicas: 1 },
    ports: [udp],
    networks: { default: { aliases: ['site'] } },
    labels: { 'idunn.compose.fleet': 'f', 'idunn.compose.target': 'shop', [RUN_LABEL.needs]: '' },
  });
  assert.equal(services['tap']?.network_mode, 'service:web');
  assert.equal(networks?.['default']?.name, 'idunn_f_shop_default');
  assert.equal(rewritten(model, { isCopy: true }).services['web']?.ports, undefined);
});

test('volumes and relative paths lead into the data, and what was granted stays', () => {
  const volumes = [
    { type: 'volume', source: 'db', target: '/db' },
    { type: 'bind', source: `${TREE_PATH}/a$$b`, target: '/a' },
    { type: 'bind', source: '/etc/ssl', target: '/ssl' },
    { type: 'volume', source: 'old', target: '/old' },
  ];
  const declared = { db: { name: 'fixed' }, old: { name: 'old', external: true } };
  const model = rewritten({ services: { web: { volumes } }, volumes: declared }, { volumes: ['/db/', '/cache'] });
  const anonymous = anonymousVolume('web', '/cache');
  assert.deepEqual(
    model.services['web']?.volumes?.map(({ source }) => source),
    ['db', '/s/data/files/a$$b', '/etc/ssl', 'old', anonymous],
  );
  assert.deepEqual(
    mapValues(model.volumes, ({ name, driver_opts }) => [name, driver_opts?.['device']]),
    {
      db: ['idunn_f_shop_db', '/s/data/volumes/db'],
      old: ['old', undefined],
      [anonymous]: [`idunn_f_shop_${anonymous}`, `/s/data/volumes/${anonymous}`],
    },
  );
});

test('a server with a VOLUME has the same host name in each container, also on a copy', () => {
  const nameOf = (queue: ModelService, isCopy = false) =>
    rewritten({ services: { queue } }, { volumes: ['/data'], isCopy }).services['queue']?.['hostname'];
  assert.match(String(nameOf({})), /^[0-9a-f]{12}$/);
  assert.equal(nameOf({ user: '1' }, true), nameOf({}));
  assert.equal(nameOf({ hostname: 'own' }), 'own');
  const socket = { volumes: [{ type: 'bind', source: '/run/docker.sock', target: '/s' }] };
  for (const other of [{ scale: 2 }, { network_mode: 'host' }, socket]) assert.equal(nameOf(other), undefined);
});

test('an upload is mounted from the private directory, also inside a mounted folder', () => {
  const web = { volumes: [{ type: 'bind', source: TREE_PATH, target: '/app' }] };
  const model = rewritten({ services: { web }, secrets: { env: { file: `${TREE_PATH}/.env` } } });
  const [folder, inner] = model.services['web']?.volumes ?? [];
  assert.deepEqual([folder?.source, inner?.target], ['/s/data/files', '/app/.env']);
  assert.match(inner?.source ?? '', /^\/run\/p\/uploads\//);
  assert.equal(model.secrets?.['env']?.file, inner?.source);
});

test('a path inside another container’s writable mount is mounted as a subpath', () => {
  const bind = (source: string, read_only = false) => ({ type: 'bind', source, target: '/m', read_only });
  const model = (isReadOnly: boolean): ComposeModel => ({
    services: {
      app: { volumes: [bind('/s/data/files', isReadOnly)] },
      front: { volumes: [bind('/s/data/files/static', true)], secrets: [{ source: 'key' }] },
    },
    secrets: { key: { file: '/s/data/files/key' } },
  });
  assert.equal(withSubpaths(model(true), 'f', LIVE), null);
  const { services } = withSubpaths(model(false), 'f', LIVE) ?? assert.fail();
  assert.deepEqual(services['app']?.volumes, [bind('/s/data/files')]);
  assert.deepEqual(
    services['front']?.volumes?.map((one) => [one.type, one.target, one.read_only, one['volume']]),
    [
      ['volume', '/m', true, { nocopy: true, subpath: 'static' }],
      ['volume', '/run/secrets/key', true, { nocopy: true, subpath: 'key' }],
    ],
  );
  assert.deepEqual(services['front']?.['secrets'], []);
});

test('only a changed service is replaced, with those that join it or would lose its address', () => {
  const after = (name: string) => ({ ...ON_DEFAULT, depends_on: { [name]: { condition: 'service_started' } } });
  const services: Record<string, ModelService> = {
    app: { ...ON_DEFAULT, volumes: [{ type: 'bind', source: '/conf', target: '/conf' }], secrets: [{ source: 'key' }] },
    front: after('app'),
    tap: { network_mode: 'service:app' },
    pool: { ...ON_DEFAULT, scale: 2 },
    balancer: after('pool'),
  };
  const sealed = (more: object, content = 'a', KEY = '1'): ComposeModel =>
    withDigests(
      { services: { ...services, ...more }, networks: { default: {} }, secrets: { key: { environment: 'KEY' } } },
      { variables: { KEY }, contentAt: () => digestBytes(content) },
    );
  const running = [...Object.keys(services), 'pool'].map((service) => ({
    service,
    isRunning: true,
    labels: sealed({}).services[service]?.labels ?? {},
  }));
  const replaced = (model: ComposeModel, containers = running) =>
    Object.keys(services).filter(
      (name) => !stayingContainers(model, containers).some(({ service }) => service === name),
    );
  assert.deepEqual(replaced(sealed({})), []);
  assert.deepEqual(replaced(sealed({}, 'b')), ['app', 'tap']);
  assert.deepEqual(replaced(sealed({}, 'a', '2')), ['app', 'tap']);
  assert.deepEqual(replaced(sealed({ pool: { ...services['pool'], user: '1' } })), ['pool', 'balancer']);
  const crashed = running.map((one) => ({ ...one, isRunning: one.service !== 'app' }));
  assert.deepEqual(replaced(sealed({}), crashed), ['app', 'tap']);
});

test('Compose gets fixed addresses, existing networks, and only the order of the dependencies', () => {
  const depends_on = { pool: { condition: 'service_healthy' }, dropped: { condition: 'service_started' } };
  const { services, networks } = modelForCompose(
    {
      services: { web: { ...ON_DEFAULT, depends_on }, pool: { ...ON_DEFAULT, scale: 2 } },
      networks: { default: { name: 'n', internal: true } },
    },
    { subnets: { default: '172.27.9.0/24' }, numbers: { web: 2, pool: 3 } },
    null,
  );
  assert.deepEqual(services['web'], {
    networks: { default: { ipv4_address: '172.27.9.2' } },
    depends_on: { pool: { condition: 'service_started' } },
  });
  assert.deepEqual(services['pool']?.networks, { default: null });
  assert.deepEqual(networks, { default: { name: 'n', external: true } });
});

test('Redis and Valkey get a volume if nothing else holds their data', () => {
  const implicitOf = (cache: ModelService, volumes: string[] = []) =>
    implicitVolumes({ model: rewritten({ services: { cache } }, { volumes }), placement: LIVE });
  const PATHS = {
    'valkey/valkey:9-alpine': '/data',
    'host:5000/valkey/valkey:8@sha256:00': '/data',
    'redis/redis-stack-server': '/data',
    'docker.io/bitnamilegacy/redis:7.4': '/bitnami/redis/data',
    'bitnami/valkey': '/bitnami/valkey/data',
    'redis/redisinsight': undefined,
    'oliver006/redis_exporter': undefined,
    'redis:5000/shop': undefined,
  };
  for (const [image, path] of Object.entries(PATHS)) assert.equal(implicitOf({ image })[0]?.target, path, image);
  // An image that declares the volume finds the same data.
  assert.equal(implicitOf({ image: 'valkey/valkey' })[0]?.path, `volumes/${anonymousVolume('cache', '/data')}`);
  assert.deepEqual(implicitOf({ image: 'redis' }, ['/data']), []);
  assert.deepEqual(implicitOf({ image: 'valkey/valkey', tmpfs: ['/data:size=1m'] }), []);
  assert.deepEqual(implicitOf({ image: 'bitnami/redis', volumes: [{ type: 'volume', target: '/bitnami' }] }), []);
});

test('an implicit volume does not replace the container that runs without it', () => {
  const digestWith = (cache: ModelService) =>
    withDigests(rewritten({ services: { cache } }), { variables: {}, contentAt: () => null }).services['cache']
      ?.labels?.[RUN_LABEL.digest] ?? assert.fail();
  for (const more of [{}, { volumes: [{ type: 'bind', source: '/etc/kv', target: '/etc/kv' }] }])
    assert.equal(digestWith({ image: 'valkey/valkey', ...more }), digestWith({ image: 'unknown', ...more }));
  const written = { image: 'valkey/valkey', volumes: [{ type: 'volume', target: '/data' }] };
  assert.notEqual(digestWith(written), digestWith({ image: 'valkey/valkey' }));
});
