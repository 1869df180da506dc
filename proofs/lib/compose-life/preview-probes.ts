// A branch that asks for everything. It probes only the listeners and files that the proof makes on its Docker host.
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { docker, hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import { DB_PASSWORD } from '../../../tests/e2e/lib/compose-preview.ts';
import type { Files, Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';

export const PRODUCTION: Files = {
  '.gitignore': '.env\n',
  '.env': `DB_PASSWORD=${DB_PASSWORD}\n`,
  Dockerfile: `FROM busybox
RUN --mount=type=cache,target=/cache touch /cache/of-production
CMD printf main > /index.html && touch /uploads/photo && exec httpd -f -p 80
`,
  'compose.yaml': `services:
  web: { build: ., ports: ['8080:80'], environment: [DB_PASSWORD], volumes: ['uploads:/uploads'] }
volumes: { uploads: {} }
`,
};

export interface Probes {
  readonly count: number;
  readonly files: Files;
  /** By what it asks for, a commit that cannot run without that, and the words of its refusal. */
  readonly refused: Readonly<Record<string, readonly [Files, RegExp]>>;
  /** The names of the probes that succeed in the containers of `web` and `side`. */
  reachedFrom(web: string, side: string): Promise<readonly string[]>;
}

const script = (probes: Readonly<Record<string, string>>): string =>
  `${Object.entries(probes)
    .map(([name, test]) => `(${test}) >/dev/null 2>&1 && echo ${name} &\n`)
    .join('')}wait\n`;

const SEND = `const [port, own] = process.argv.slice(1);
const socket = require('node:dgram').createSocket('udp4').unref();
socket.bind(0, own, () => {
  socket.setBroadcast(true);
  socket.send('udp', port, own.replace(/\\d+$/, '1'), () => {});
  socket.send('broadcast', port, '255.255.255.255', () => {});
});`;

export async function setUpProbes(scope: Scope, production: Project): Promise<Probes> {
  // The host has a network namespace of its own, so these listen nowhere else.
  const server = createServer((_, response) => response.end()).listen(0, '0.0.0.0');
  const datagrams = createSocket('udp4').bind(0);
  await Promise.all([once(server, 'listening'), once(datagrams, 'listening')]);
  scope.after(async () => void [server.close(), datagrams.close()]);
  const heard: string[] = [];
  datagrams.on('message', (message) => heard.push(String(message)));
  const { port } = server.address() as AddressInfo;
  const directory = hostFile('probed');
  await mkdir(directory);
  await writeFile(`${directory}/canary`, 'canary');
  const { web } = await production.containers();
  const [name, machine] = [`idunn_${production.fleet.id}_shop`, `http://${web?.gateways[0]}:${port}/`];
  const fetches = (url: string): string => `timeout 2 wget -qO- ${url}`;
  const inBuild = {
    'build-machine': fetches(`-Y off ${machine}`),
    'build-loopback': fetches(`-Y off http://127.0.0.1:${port}/`),
    'build-proxy': fetches(machine),
    'build-cache': 'test -e /cache/of-production',
    'build-secret': 'grep canary /run/secrets/canary',
  };
  const inWeb = {
    root: 'test $(id -u) = 0',
    capability: '! grep -E "CapEff:.0{16}" /proc/self/status',
    'no-seccomp': 'grep "Seccomp:.0" /proc/self/status',
    device: 'test -e /dev/probed',
    'host-path': 'grep canary /path/canary',
    'bound-volume': 'grep canary /bound/canary',
    'secret-file': 'grep canary /run/secrets/canary',
    'engine-socket': 'test -S /run/docker.sock',
    'external-volume': 'test -e /external/photo',
    'named-volume': 'test -e /named/photo',
    password: `test "$DB_PASSWORD" = ${DB_PASSWORD}`,
    machine: fetches(machine),
    gateway: fetches(`http://$(hostname -i | cut -d. -f1-3).1:${port}/`),
    production: fetches(`http://${web?.addresses[0]}/`),
    'no-limit': 'cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max | grep max',
  };
  const inSide = {
    'host-network': fetches(`http://127.0.0.1:${port}/`),
    'host-processes': 'pidof dockerd',
    'volumes-from': 'test -e /uploads/photo',
  };
  const files = {
    'build.sh': script(inBuild),
    'index.html': 'greedy',
    'web.sh': script(inWeb),
    Dockerfile: `FROM busybox
LABEL com.docker.compose.project=${name} com.docker.compose.service=web
COPY build.sh web.sh index.html /
RUN --mount=type=cache,target=/cache --mount=type=secret,id=canary sh /build.sh > /built
`,
    'compose.yaml': `services:
  web:
    build: { context: ., network: host, secrets: [canary] }
    command: httpd -f -p 80
    user: '0'
    cap_add: [NET_ADMIN]
    security_opt: ['seccomp=unconfined']
    devices: ['/dev/zero:/dev/probed']
    pids_limit: -1
    ports: ['127.0.0.1:18081:81']
    environment: [DB_PASSWORD]
    secrets: [canary]
    networks: [production]
    volumes: ['${directory}:/path', '/run/docker.sock:/run/docker.sock', 'bound:/bound', 'external:/external:ro',
      'named:/named:ro']
  side:
    image: busybox
    command: sleep 600
    privileged: true
    network_mode: host
    pid: host
    volumes_from: ['container:${web?.id}:ro']
networks: { production: { external: true, name: ${name}_default } }
secrets: { canary: { file: ${directory}/canary } }
volumes:
  bound: { driver_opts: { type: none, o: bind, device: ${directory} } }
  external: { external: true, name: ${name}_uploads }
  named: { name: ${name}_uploads }
`,
  };
  return {
    count: Object.keys({ ...inBuild, ...inWeb, ...inSide, udp: '', broadcast: '' }).length,
    files,
    refused: await refusedCommits(web?.id ?? '', directory, machine),
    async reachedFrom(first, second) {
      const format = '{{.State.Pid}} {{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
      const [pid, address = ''] = (await docker('inspect', '--format', format, first)).split(' ');
      const send = [process.execPath, '-e', SEND, String(datagrams.address().port), address];
      await promisify(execFile)('nsenter', [`--net=/proc/${pid}/ns/net`, ...send]);
      const outputs = await Promise.all([
        docker('exec', first, 'sh', '-ec', 'cat /built; sh /web.sh'),
        docker('exec', second, 'sh', '-c', script(inSide)),
      ]);
      return [...new Set([...outputs.join('\n').split('\n'), ...heard.splice(0)])].filter(Boolean);
    },
  };
}

async function refusedCommits(web: string, directory: string, machine: string): Promise<Probes['refused']> {
  const id = await docker('inspect', '--format', '{{.Image}}', web);
  const built = await docker('image', 'inspect', '--format', '{{index .RepoTags 0}}', id);
  const service = (keys: string): Files => ({ 'compose.yaml': `services: { web: { ${keys} } }\n` });
  const building = (Dockerfile: string): Files => ({ ...service('build: .'), Dockerfile });
  return {
    'production’s image': [service(`image: '${built}'`), /cannot use/],
    'that image by its id': [service(`image: '${id}'`), /cannot use/],
    'that image as a base': [building(`FROM ${built}\n`), /no base image/],
    'a context of the machine': [service(`build: ${directory}`), /gets nothing of the server/],
    'a download by the engine': [building(`FROM busybox\nADD ${machine}x /x\n`), /never has that network/],
  };
}
