import { FEATURES, type Feature } from './features.ts';
import type { TargetPlace } from './places.ts';

const OWN_MACHINE = 'Run the service on the daemon’s own machine.';
const ROUTER = 'Use driver = "router" in [route] of the binding.';
const OWN_PAGES = 'Take service.error_pages out of the recipe, or use the built-in router.';
const NO_REGION = 'Take [region] out of the binding, so that the service stays on one machine.';
const OWN_SERVER = 'Keep the binding that idunn add wrote, or use a hosted server.';
const NO_PREVIEWS = 'Take [previews] out of the binding, or run the service on the daemon’s own machine.';
const LINUX = 'Run the service on a machine with Linux.';
const INGRESS = 'Take it out of [route], and configure it in the cluster’s ingress.';
const OWN_DATABASE = 'To manage the database yourself, write own_database = true in place of mysql in [state].';
const STAY_AWAKE = 'Take route.sleep_after out of the binding.';
const ONE_WRITER = 'Take shared_writers out of [state] of the binding.';
const NO_ROOTS = 'Take [roots] out of the binding, and move [directories] of the whole machine instead.';
const NO_DRIVER = 'Take route.driver out of the binding: a Service carries the route.';
const OWN_RECIPE = 'Or take [compose] out of the binding, and run idunn init.';
const IN_COMPOSE_FILE = 'Take it out of the binding, and set it for each container in the compose file.';
const AS_CONTAINER = 'Take it out of the binding, and run idunn add, which makes the server a container.';

/** All that a Windows agent can do. It refuses every other feature, so also each new one. */
const ON_WINDOWS: readonly Feature[] = [
  'h2c',
  'command-probe',
  'processes',
  'dependencies',
  'package',
  'signer',
  'steward',
  'file-store',
  'failed-after',
  'backoff',
  'embedded',
  'no-image',
];

/**
 * What combines: for each place, the features that it refuses, each with its way out. Planning, the daemon's commands,
 * `idunn doctor` and docs/reference/combinations.md all read this. To open a combination, delete its line.
 */
export const REFUSED: Readonly<Record<TargetPlace, Readonly<Partial<Record<Feature, string>>>>> = {
  systemd: {},
  container: { server: OWN_SERVER },
  nomad: { processes: 'Take limits.processes out of the binding, or use another driver.' },
  compose: {
    tenant: `Take tenant out of the binding: a project’s containers may be root. ${OWN_RECIPE}`,
    server: AS_CONTAINER,
    postgres: AS_CONTAINER,
    mysql: AS_CONTAINER,
    'image-source': 'Name the image in a compose file, and commit that. Or take [compose] out of the binding.',
    prebuilt: 'Take it out of the binding. To build elsewhere, push the image, and name it in the compose file.',
    tools: 'Take tools out of the binding, and install the language in the Dockerfile.',
    'own-user': IN_COMPOSE_FILE,
    cpu: IN_COMPOSE_FILE,
    processes: IN_COMPOSE_FILE,
    'open-files': IN_COMPOSE_FILE,
  },
  agent: {
    // What belongs to the daemon's own machine
    'loopback-provider': 'Bind the provider to an address that the daemon can reach.',
    adopt: OWN_MACHINE,
    previews: NO_PREVIEWS,
    sleep: STAY_AWAKE,
    'open-backup': 'Unpack the backup there with tar, or restore it into another service.',
    tenant: OWN_MACHINE,
    region: 'Run a daemon on that machine, and let it join the region.',
  },
  windows: Object.fromEntries(
    Object.keys(FEATURES).flatMap((feature) => (ON_WINDOWS.includes(feature as Feature) ? [] : [[feature, LINUX]])),
  ),
  cluster: {
    compose: `${OWN_MACHINE} ${OWN_RECIPE}`,
    server: OWN_SERVER,
    'no-image': 'Commit a Dockerfile. Then run idunn init --overwrite, and commit the new recipe.',
    'file-store': 'Keep the data in PostgreSQL. With SQLite or files, use several servers as a region.',
    'shared-writers': ONE_WRITER,
    mysql: `${OWN_DATABASE} Or keep the data in PostgreSQL.`,
    'failed-after': 'Take continuity.failed_after_ms out of the binding. A pod that fails its probe gets no requests.',
    backoff: 'Take it out of [continuity] of the binding. Kubernetes restarts pods with its own backoff.',
    embedded: 'Use kind = "http" in [health] of the recipe.',
    socket: 'Let the program listen on a port.',
    static: 'Serve the files from an image, or keep the site on a machine.',
    // No router of Idunn's is in the path of a request
    'certificate-files':
      'Use acme = true. Or take out [route.tls] and route.redirect, and add tls to the Ingress yourself.',
    haproxy: NO_DRIVER,
    nginx: NO_DRIVER,
    firewall: 'Take route.firewall out of the binding.',
    'access-log': 'Use the access log of the cluster’s ingress.',
    maintenance: 'Serve a maintenance page from the cluster’s ingress.',
    sleep: STAY_AWAKE,
    'error-pages': 'Take service.error_pages out of the recipe.',
    'proxy-protocol': INGRESS,
    'body-limit': INGRESS,
    password: INGRESS,
    login: INGRESS,
    'name-redirects': INGRESS,
    'route-options': INGRESS,
    // What belongs to one machine
    mounts: 'Take mount, devices and network out of [workload] of the binding.',
    processes: 'Take limits.processes out of the binding.',
    'open-files': 'Take limits.open_files out of the binding.',
    'loopback-provider': 'Bind the provider to an address that the pods can reach.',
    adopt: OWN_MACHINE,
    previews: NO_PREVIEWS,
    tenant: OWN_MACHINE,
    roots: NO_ROOTS,
    region: 'Take [region] out of the binding: the cluster replaces lost pods.',
  },
  region: {
    firewall: 'Open the port on every machine of the region yourself.',
    replicas: NO_REGION,
    'shared-writers': `${ONE_WRITER} Or take [region] out.`,
    mysql: 'Use a server from idunn add mysql, which moves with the service. Or take [region] out of the binding.',
    previews: NO_REGION,
    login: 'Ask for a password instead: idunn password set. Or take [region] out of the binding.',
    signer: 'Take [signer] out of the binding.',
    roots: NO_ROOTS,
  },
  haproxy: {
    compose: ROUTER,
    server: OWN_SERVER,
    acme: 'Name a certificate and a key in route.tls, or use the built-in router.',
    rollout: ROUTER,
    replicas: ROUTER,
    maintenance: ROUTER,
    sleep: ROUTER,
    password: ROUTER,
    login: ROUTER,
    'name-redirects': ROUTER,
    'error-pages': OWN_PAGES,
    'access-log': ROUTER,
    socket: 'Let the program listen on a port.',
    'container-port': 'Leave service.port out, and let the program listen on PORT.',
    'image-source': ROUTER,
    'body-limit': ROUTER,
  },
  nginx: {
    compose: ROUTER,
    server: OWN_SERVER,
    acme: 'Name a certificate and a key in route.tls, or use the built-in router.',
    rollout: ROUTER,
    replicas: ROUTER,
    maintenance: ROUTER,
    sleep: ROUTER,
    password: ROUTER,
    login: ROUTER,
    'name-redirects': ROUTER,
    'error-pages': OWN_PAGES,
    'access-log': ROUTER,
    h2c: ROUTER,
    socket: 'Let the program listen on a port.',
    'container-port': 'Leave service.port out, and let the program listen on PORT.',
    'image-source': ROUTER,
    'proxy-protocol': ROUTER,
    region: 'Use the built-in router or HAProxy.',
  },
  replicas: {
    server: OWN_SERVER,
    mysql: `Take replicas out of the binding. ${OWN_DATABASE}`,
  },
};
