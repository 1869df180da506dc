import type { Feature } from '../combinations/features.ts';
import type { TargetPlace } from '../combinations/places.ts';

/** What a feature or a place adds to a plain service. `undefined` takes a key out. */
export interface Example {
  readonly recipe?: object;
  readonly binding?: object;
  readonly policy?: string;
  /** Other features that the example uses. */
  readonly needs?: readonly Feature[];
}

const KEY = Buffer.alloc(32).toString('base64');
const DIGEST = `sha256:${'1'.repeat(64)}`;

export const PLAIN = {
  recipe: {
    schema: 'idunn.recipe/v1',
    target: 'web',
    artifact: [{ id: 'app', path: 'dist', kind: 'directory' }],
    service: { artifact: 'app', path: 'server.js', interpreter: 'node', protocol: 'http' },
    health: { kind: 'idunn', path: '/' },
  },
  binding: {
    schema: 'idunn.binding/v1',
    target: 'web',
    source: { origin: 'https://example.org/web.git', ref: 'refs/heads/main', minimum_revision: '1'.repeat(40) },
    interpreter: { node: { path: '/usr/bin/node' } },
    endpoint: { from_port: 21_000, to_port: 21_009 },
  },
};

const routed = (route: object = {}, more: Example = {}): Example => ({
  ...more,
  recipe: { service: { routed: true } },
  binding: { route: { listen: { host: '0.0.0.0', port: 8080 }, ...route } },
  needs: ['route'],
});

const image = (service: object = {}, binding: object = {}): Example => ({
  recipe: {
    service: { artifact: undefined, path: undefined, interpreter: undefined, image: `web@${DIGEST}`, ...service },
    health: { kind: 'http' },
  },
  binding: { workload: { driver: 'container', user: 'web' }, ...binding },
  needs: ['container', 'own-user'],
});

const withState = (state: object, recipe: object = {}, needs: readonly Feature[] = []): Example => ({
  recipe: { state: { schema: 'web/2', store: [{ id: 'db', kind: 'sqlite', path: 'web.db' }] }, ...recipe },
  binding: { state: { root: '/srv/web', ...state }, workload: { user: 'web' } },
  needs: ['own-user', 'file-store', ...needs],
});

const PROGRAM = { artifact: 'app', path: 'task.js', interpreter: 'node' };
const COMMAND = { args: ['node', 'task.js'] };
const IN_REGION = { binding: { region: {} } };
const NO_SERVICE = { service: undefined, health: undefined, static_release: { artifact: 'app' } };
const site = (places: object = {}): Example => ({
  recipe: NO_SERVICE,
  binding: { workload: { driver: 'static-release', ...places }, interpreter: undefined, endpoint: undefined },
});
const SITE_ELSEWHERE = site({ release_root: '/srv/web/releases', current_link: '/srv/web/current' });
const PROJECT = { binding: { compose: {}, state: { root: '/srv/web' }, interpreter: undefined } };
const ONLY_PACKAGE = { origin: undefined, ref: undefined, minimum_revision: undefined };

/** `null`: a command asks for the feature, not a file. tests/e2e/lib/command-cells.ts tries those rows. */
export const FEATURE_EXAMPLES: Readonly<Record<Feature, Example | null>> = {
  route: routed(),
  acme: routed({ names: ['example.org'], tls: { acme: true } }),
  'certificate-files': routed({ tls: { certificate: '/etc/web.crt', key: '/etc/web.key' } }),
  firewall: routed({ firewall: true }),
  rollout: routed({}, { policy: '[rollout]\nstages = [{ share = 5, window_ms = 600_000 }]' }),
  replicas: { binding: { replicas: 2 } },
  static: site(),
  maintenance: null,
  sleep: routed({ sleep_after: '15m' }),
  'error-pages': { ...routed(), recipe: { service: { routed: true, error_pages: 'public' } } },
  'access-log': null,
  h2c: { recipe: { service: { protocol: 'h2c' } } },
  socket: {
    recipe: { service: { socket: true } },
    binding: { endpoint: { from_port: undefined, to_port: undefined } },
  },
  'container-port': image({ port: 80 }, { endpoint: { from_port: undefined, to_port: undefined } }),
  'proxy-protocol': {
    ...routed({ protocol: 'tcp', proxy_protocol: true }),
    recipe: { service: { routed: true, protocol: 'tcp' }, health: { kind: 'tcp', path: undefined } },
  },
  password: routed({ password: { user: 'guest', hash: `scrypt:${'0'.repeat(32)}:${'0'.repeat(64)}` } }),
  login: routed({ login: { open: ['/hooks'] } }),
  'name-redirects': routed({ names: ['a.test', 'www.a.test'], name_redirects: { 'www.a.test': 'a.test' } }),
  'body-limit': routed({ limits: { body_bytes: 1_024 } }),
  'route-options': routed({ limits: { first_byte_ms: 1_000 } }),
  'file-store': { ...withState({}), binding: { state: { root: '/srv/web' } }, needs: [] },
  migration: withState({ transition: 'migrate' }, { migration: [{ ...PROGRAM, from: ['web/1'], to: 'web/2' }] }),
  'release-command': withState({ transition: 'migrate' }, { release_command: PROGRAM }, ['migration']),
  backup: withState({ backup_schedule: '0 3 * * *' }),
  offsite: null,
  'open-backup': null,
  gated: withState({}, { health: { kind: 'http' } }),
  'shared-writers': withState({ shared_writers: true }, { health: { kind: 'http' } }),
  postgres: {
    recipe: {
      health: { kind: 'http' },
      state: { store: [{ id: 'db', kind: 'postgres' }] },
      service: { required_environment: ['DATABASE_URL'] },
    },
    binding: {
      state: { root: '/srv/web', postgres: { secret: 'postgres' }, overlap: true },
      environment: { DATABASE_URL: '{state-url:db}' },
    },
    needs: ['gated', 'stored-secret'],
  },
  mysql: {
    recipe: {
      health: { kind: 'http' },
      state: { store: [{ id: 'db', kind: 'mysql' }] },
      service: { required_environment: ['DATABASE_URL'] },
    },
    binding: {
      state: { root: '/srv/web', mysql: { secret: 'mysql' } },
      environment: { DATABASE_URL: '{state-url:db}' },
    },
    needs: ['gated', 'stored-secret'],
  },
  'stored-secret': {
    recipe: { service: { required_environment: ['TOKEN'] } },
    binding: { environment: { TOKEN: { secret: 'token' } } },
  },
  exec: null,
  companions: { recipe: { process: [{ id: 'worker', ...PROGRAM }] } },
  jobs: { recipe: { job: [{ id: 'report', schedule: '0 3 * * *', ...PROGRAM }] } },
  'command-probe': {
    recipe: { health: { kind: 'command', path: undefined, route_path: '/', argv: [{ slot: 'artifact:app' }] } },
  },
  backoff: { binding: { continuity: { backoff_ms: 1_000 } } },
  'failed-after': { binding: { continuity: { failed_after_ms: 60_000 } } },
  embedded: { recipe: { health: { kind: 'idunn' } } },
  'no-image': { recipe: { service: { ...PLAIN.recipe.service, image: undefined } } },
  mounts: { binding: { workload: { driver: 'systemd', devices: ['/dev/fuse'] } }, needs: ['systemd'] },
  'linux-capabilities': { binding: { workload: { user: 'web', grants: ['cap:NET_RAW'] } } },
  tools: { binding: { tools: ['node'] } },
  server: {
    recipe: {
      service: { protocol: 'tcp', routed: true },
      health: { kind: 'tcp', path: undefined },
      state: { store: [{ id: 'data', kind: 'files', path: 'data' }] },
    },
    binding: {
      source: { origin: undefined, ref: undefined, minimum_revision: undefined, server: 'redis' },
      state: { root: '/srv/web' },
      secret: { password: { stored: true } },
      route: { protocol: 'tcp', listen: { host: '127.0.0.1', port: 6379 } },
    },
  },
  compiled: {
    recipe: { compiled: [{ artifact: 'app', path: 'server.js', argv: ['node', '{input}', '{output}'] }] },
    binding: { interpreter: { node: { compile: true } } },
  },
  writable: { recipe: { service: { scratch: ['tmp'] } } },
  'start-script': { recipe: { service: { becomes: PROGRAM } } },
  'own-user': { binding: { workload: { user: 'web' } } },
  'open-files': { binding: { limits: { open_files: 1_024 } } },
  cpu: { binding: { limits: { cpu_millis: 1_000 } } },
  processes: { binding: { limits: { processes: 64 } } },
  dependencies: { recipe: { ordering: { after: ['db'] } }, binding: { peers: ['db'] } },
  links: { ...routed(), binding: { ...routed().binding, link: { self: { service: 'web', port: 8080 } } } },
  'loopback-provider': {
    binding: {
      external_capability: [{ name: 'db', schema: 'db/1', endpoint: '127.0.0.1:5432', health: { kind: 'tcp' } }],
    },
  },
  contracts: { recipe: { contract: [{ kind: 'openapi', artifact: 'app', path: 'api.json' }] } },
  'container-steps': { binding: { runner: { build: { kind: 'container', image: `node@${DIGEST}` } } } },
  dockerfile: image(
    { image: { dockerfile: 'Dockerfile' } },
    { runner: { dockerfile: { kind: 'dockerfile', registries: ['docker.io'] } } },
  ),
  'container-root': image({}, { workload: { driver: 'container', user: 'web', container_root: 'mapped' } }),
  'process-probe': {
    ...image(),
    recipe: { ...image({ protocol: undefined }).recipe, health: { kind: 'process', path: undefined } },
    binding: { ...image().binding, endpoint: undefined },
  },
  'image-source': image({}, { source: { ...ONLY_PACKAGE, image: 'web' } }),
  compose: PROJECT,
  package: { binding: { source: { ...ONLY_PACKAGE, package: 'example.org/web', digest: DIGEST } } },
  prebuilt: { binding: { prebuilt: { upload: true } } },
  push: { binding: { source: { push: true } } },
  builders: { binding: { source: { builders: [KEY] } } },
  export: null,
  signer: { binding: { signer: { public_key: KEY } } },
  keys: null,
  previews: { ...routed({}), binding: { ...routed({}).binding, previews: { domain: 'preview.example.org' } } },
  adopt: null,
  tenant: { binding: { tenant: 'acme' } },
  roots: { binding: { roots: { release: '/mnt/large' } } },
  steward: { binding: { steward: { user: 'steward', store: '/home/steward/store' } } },
  systemd: { binding: { workload: { driver: 'systemd' } } },
  container: image(),
  nomad: { binding: { workload: { driver: 'nomad' } } },
  haproxy: routed({ driver: 'haproxy' }),
  nginx: routed({ driver: 'nginx' }),
  region: IN_REGION,
};

export const PLACE_EXAMPLES: Readonly<Record<TargetPlace, Example>> = {
  systemd: { binding: { workload: { driver: 'systemd' } } },
  container: image(),
  nomad: { binding: { workload: { driver: 'nomad' } } },
  compose: PROJECT,
  agent: { binding: { node: 'raven' } },
  windows: { binding: { node: 'raven', interpreter: { node: { path: 'C:\\node.exe' } } } },
  cluster: image({}, { node: 'prod' }),
  region: IN_REGION,
  haproxy: routed({ driver: 'haproxy' }),
  nginx: routed({ driver: 'nginx' }),
  replicas: { binding: { replicas: 2 } },
};

/** The pairs that are written differently from the feature alone. */
export const PAIR_EXAMPLES: Readonly<Partial<Record<`${Feature} ${TargetPlace}`, Example>>> = {
  'proxy-protocol nginx': routed({ driver: 'nginx-stream', protocol: 'tcp', proxy_protocol: true }),
  'migration container': withState({ transition: 'migrate' }, { migration: [{ ...COMMAND, from: ['web/1'] }] }),
  'release-command container': withState({ transition: 'migrate' }, { release_command: COMMAND }, ['migration']),
  'companions container': { recipe: { process: [{ id: 'worker', ...COMMAND }] } },
  'jobs container': { recipe: { job: [{ id: 'report', schedule: '0 3 * * *', ...COMMAND }] } },
  'contracts compose': { binding: { compose: { contract: [{ kind: 'openapi', path: 'api.json' }] } } },
  'dependencies compose': { binding: { compose: { ordering: { after: ['db'] } } } },
  'loopback-provider compose': {
    binding: {
      ...FEATURE_EXAMPLES['loopback-provider']?.binding,
      compose: { dependency: [{ kind: 'external', capability: 'db', schema: 'db/1' }] },
    },
  },
  'jobs compose': { binding: { compose: { jobs: { report: { service: 'web', schedule: '0 3 * * *' } } } } },
  'mounts container': { binding: { workload: { devices: ['/dev/fuse'] } } },
  'linux-capabilities compose': { binding: { compose: { grants: ['root', 'cap:NET_ADMIN'] } } },
  'compose region': { binding: { ...PROJECT.binding, region: { same_host_resources: true } } },
  'compose cluster': { binding: { ...PROJECT.binding, workload: undefined } },
  'static cluster': site({ user: undefined }),
  'static region': { ...site(), binding: { ...site().binding, route: { listen: { port: 8080 } } } },
  'shared-writers replicas': {
    recipe: {
      ...FEATURE_EXAMPLES.postgres?.recipe,
      state: {
        store: [
          { id: 'db', kind: 'postgres' },
          { id: 'uploads', kind: 'files', path: 'uploads' },
        ],
      },
    },
    binding: {
      ...FEATURE_EXAMPLES.postgres?.binding,
      state: { root: '/srv/web', postgres: { secret: 'postgres' }, shared_writers: true },
    },
  },
  'static agent': SITE_ELSEWHERE,
  'static windows': SITE_ELSEWHERE,
  'process-probe compose': {},
  'writable container': { recipe: { service: { scratch: ['/tmp/web'] } } },
};
