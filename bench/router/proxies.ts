import { once } from 'node:events';
import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RoutePort } from '@idunn/authority';
import { routeFiles } from '@idunn/drivers';
import { contractOf, memberAt } from '@idunn/router/testing';
import { FOR_A, pairIn } from '../../tests/router/lib/certificates.ts';
import { haproxyRig } from '../../tests/router/lib/haproxy.ts';
import { nginxRig } from '../../tests/router/lib/nginx.ts';
import { eventually, rig, value } from '../../tests/router/lib/rig.ts';
import { listening, ON_PROXY_CORE, run, start } from './programs.ts';
import { SERVICES, type Service } from './services.ts';

/** Each proxy serves this name: plain on its port, over TLS on the next. */
export const HOST = 'localhost';

/** In the proxy's own best way; answers the longest hold, where it holds requests and says so. */
export type Switch = (service: Service) => Promise<number | null>;

export interface Running {
  readonly pid: number;
  /** `null` for the floor, which serves only the load `http2`. */
  readonly switchTo: Switch | null;
  /** Whether the router's sample holds a logged-in request. */
  readonly hasSampled?: () => Promise<boolean>;
}

export type Starter = (directory: string, port: number) => Promise<Running>;

/** A switch as a deployment makes it: staged on disk, held, published. */
async function driven(driver: RoutePort, directory: string, port: number): Promise<Switch> {
  const plain = await contractOf({ listen: { host: '127.0.0.1', port }, names: [HOST] });
  const tls = { certificates: [pairIn(directory)] };
  const secure = { ...plain, name: 'secure', listen: { host: '127.0.0.1', port: port + 1 }, tls };
  const stage = async (contract: typeof plain, service: Service) =>
    value(await driver.stage('web', contract, [memberAt(service, SERVICES[service])]));
  for (const contract of [plain, secure]) value(await driver.publish(await stage(contract, 'a')));
  const holds = driver.capabilities?.holdsRequests !== false;
  return async (service) => {
    const staged = await stage(plain, service);
    if (holds) value(await driver.hold(plain.name, 2_000));
    value(await driver.publish(staged));
    const report = await driver.switchReport(plain.name);
    return holds && report.kind === 'seen' ? report.value.longestHoldMs : null;
  };
}

/** Everything ends with the benchmark's namespace. */
const FOR_EVER = { after: () => undefined };

export const idunn =
  (program: (directory: string) => readonly string[], { sampleLogins = false } = {}): Starter =>
  async (directory, port) => {
    const router = await rig(FOR_EVER, { program: [...ON_PROXY_CORE, ...program(directory)] });
    if (sampleLogins) {
      const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
      value(await files.write('web', { schema: 'idunn.route-settings/v1', sampleLogins }));
      value(await router.driver.reloadSettings('web'));
    }
    const hasSampled = async (): Promise<boolean> => {
      const logins = await router.driver.logins('web');
      return logins.kind === 'seen' && logins.value.some(({ pages }) => pages.length > 0);
    };
    return { pid: await router.pid(), switchTo: await driven(router.driver, directory, port), hasSampled };
  };

export const floor: Starter = async (directory, port) => {
  const { certificate, key } = pairIn(directory);
  const program = [process.execPath, '--max-semi-space-size=1', join(import.meta.dirname, 'floor.ts')];
  const { pid = 0 } = start([...ON_PROXY_CORE, ...program, `${port + 1}`, `${SERVICES.a}`, certificate, key]);
  await listening(port + 1);
  return { pid, switchTo: null };
};

/** One worker and no log, with the fragments that the driver writes. */
export const nginxDriver: Starter = async (directory, port) => {
  // Its worker is another user.
  chmodSync(tmpdir(), 0o711);
  const own = await nginxRig(FOR_EVER, { before: ON_PROXY_CORE, workers: 1, http: 'keepalive_requests 100000000;' });
  return { pid: own.nginx.pid(), switchTo: await driven(own.driver, directory, port) };
};

/** One thread, with the file that the driver writes. */
export const haproxyDriver: Starter = async (directory, port) => {
  const own = await haproxyRig(FOR_EVER, { before: ON_PROXY_CORE, threads: 1 });
  const switchTo = await driven(own.driver, directory, port);
  // A new route is a reload, and so another worker.
  return { pid: await own.haproxy.worker(), switchTo };
};

/** One worker, kept connections, bodies streamed, and a log in batches like the router's. A switch is a reload. */
export const nginx: Starter = async (directory, port) => {
  const { certificate, key } = pairIn(directory);
  const file = join(directory, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((one) => `${one}_temp_path ${one};`);
  const write = (service: Service): void =>
    writeFileSync(
      file,
      `daemon off; user root; worker_processes 1; pid nginx.pid; error_log stderr crit;
events { worker_connections 1024; }
http {
  ${temporary.join(' ')}
  access_log access.log combined buffer=64k flush=200ms; keepalive_requests 100000000;
  map $http_upgrade $upgrading { default upgrade; '' ''; }
  upstream service { server 127.0.0.1:${SERVICES[service]}; keepalive 256; keepalive_requests 100000000; }
  server {
    listen 127.0.0.1:${port}; listen 127.0.0.1:${port + 1} ssl http2;
    ssl_certificate ${certificate}; ssl_certificate_key ${key}; ssl_protocols TLSv1.3;
    location / {
      proxy_pass http://service; proxy_http_version 1.1;
      proxy_request_buffering off; client_body_buffer_size 128k; proxy_buffer_size 64k; proxy_buffers 4 64k;
      proxy_set_header Host $http_host; proxy_set_header Connection $upgrading; proxy_set_header Upgrade $http_upgrade;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto $scheme;
    }
  }
}
`,
    );
  write('a');
  const master = start([...ON_PROXY_CORE, 'nginx', '-e', 'stderr', '-p', directory, '-c', file]);
  await listening(port);
  return {
    pid: master.pid ?? 0,
    switchTo(service) {
      write(service);
      master.kill('SIGHUP');
      return Promise.resolve(null);
    },
  };
};

/** One thread, no log. A switch changes the states of its servers over the runtime socket. */
export const haproxy: Starter = async (directory, port) => {
  const at = (name: string): string => join(directory, name);
  const servers = Object.entries(SERVICES);
  writeFileSync(at('pair.pem'), FOR_A.certificate + FOR_A.key);
  writeFileSync(
    at('haproxy.cfg'),
    `global
  nbthread 1
  maxconn 1000
  tune.bufsize 131072
  stats socket ${at('admin')} level admin
listen web
  mode http
  timeout connect 5s
  timeout client 1m
  timeout server 1m
  bind 127.0.0.1:${port}
  bind 127.0.0.1:${port + 1} ssl crt ${at('pair.pem')} alpn h2,http/1.1
  option forwardfor
  http-reuse always
${servers.map(([name, to]) => `  server ${name} 127.0.0.1:${to}${name === 'a' ? '' : ' disabled'}\n`).join('')}`,
  );
  const { pid = 0 } = start([...ON_PROXY_CORE, 'haproxy', '-q', '-f', at('haproxy.cfg')]);
  await listening(port);
  return {
    pid,
    async switchTo(service) {
      const others = servers.filter(([name]) => name !== service).map(([name]) => `set server web/${name} state maint`);
      const socket = connect(at('admin')).resume();
      socket.write(`set server web/${service} state ready;${others.join(';')}\n`);
      await once(socket, 'close');
      return null;
    },
  };
};

/** Its log of requests cannot be switched off, and goes nowhere. A switch is its command `deploy`. */
export const kamalProxy: Starter = async (directory, port) => {
  const { certificate, key } = pairIn(directory);
  const env = { PATH: process.env['PATH'], HOME: directory, XDG_RUNTIME_DIR: directory };
  const ports = [`--http-port=${port}`, `--https-port=${port + 1}`];
  const { pid = 0 } = start([...ON_PROXY_CORE, 'kamal-proxy', 'run', ...ports], env);
  await eventually('kamal-proxy takes commands', () => existsSync(join(directory, 'kamal-proxy.sock')));
  const tls = ['--tls', '--tls-redirect=false', '--tls-certificate-path', certificate, '--tls-private-key-path', key];
  const switchTo = async (service: Service): Promise<null> => {
    await run(['kamal-proxy', 'deploy', 'web', `--target=127.0.0.1:${SERVICES[service]}`, '--host', HOST, ...tls], env);
    return null;
  };
  await switchTo('a');
  return { pid, switchTo };
};
