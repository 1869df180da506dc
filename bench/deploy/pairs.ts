import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isInstalled, listening, run, start } from '../router/programs.ts';
import { type Contestant, type Entry, install, soon, whenServing } from './contestant.ts';

const HEALTH_INTERVAL = '20ms';

/** Two processes in turn behind a proxy. `switchTo` returns once the new one has the traffic and the old one none. */
async function pair(
  home: string,
  port: number,
  switchTo: (to: number, version: number) => Promise<unknown>,
  variables: Readonly<Record<string, string>> = {},
): Promise<Contestant> {
  const database = join(home, 'events.db');
  const started: ReturnType<typeof start>[] = [];
  const prepare: Contestant['prepare'] = (version) => {
    const program = join(install(home, version), 'plain.js');
    return Promise.resolve(async () => {
      const [old, to] = [started.at(-1), port + 1 + (started.length % 2)];
      started.push(start([process.execPath, program], { PORT: String(to), DATABASE_PATH: database, ...variables }));
      await switchTo(to, version);
      if (old?.kill('SIGTERM')) await once(old, 'exit');
    });
  };
  await (await prepare(0))();
  return { port, database, prepare };
}

export async function enterKamal(home: string, port: number, variables = {}): Promise<Contestant> {
  mkdirSync(home);
  const env = { PATH: process.env['PATH'], HOME: home, XDG_RUNTIME_DIR: home };
  start(['kamal-proxy', 'run', `--http-port=${port}`, `--https-port=${port + 3}`], env);
  await soon('kamal-proxy takes commands', () => existsSync(join(home, 'kamal-proxy.sock')));
  const health = ['--health-check-path=/version', `--health-check-interval=${HEALTH_INTERVAL}`];
  const deploy = (to: number) => run(['kamal-proxy', 'deploy', 'web', `--target=127.0.0.1:${to}`, ...health], env);
  return pair(home, port, deploy, variables);
}

async function enterNginx(home: string, port: number): Promise<Contestant> {
  mkdirSync(home);
  const file = join(home, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((one) => `${one}_temp_path ${one};`);
  const write = (to: number): void =>
    writeFileSync(
      file,
      `daemon off; user root; worker_processes 1; pid nginx.pid; error_log stderr crit;
events {}
http {
  ${temporary.join(' ')}
  access_log off; keepalive_requests 100000000;
  upstream service { server 127.0.0.1:${to}; keepalive 64; keepalive_requests 100000000; }
  server {
    listen 127.0.0.1:${port};
    location / { proxy_pass http://service; proxy_http_version 1.1; proxy_set_header Connection ''; }
  }
}
`,
    );
  write(port + 1);
  const master = start(['nginx', '-e', 'stderr', '-p', home, '-c', file]);
  const workers = () => readFileSync(`/proc/${master.pid}/task/${master.pid}/children`, 'utf8').match(/\d+/g) ?? [];
  await listening(port);
  return pair(home, port, async (to, version) => {
    await whenServing(to, version);
    const old = new Set<string>(workers());
    write(to);
    master.kill('SIGHUP');
    await soon('the old worker of nginx has ended', () => !workers().some((pid) => old.has(pid)));
  });
}

/** kamal-proxy cannot say its version, so its file is named. */
export function pairVersions(): Record<string, string> {
  const digest = spawnSync('sh', ['-c', 'sha256sum < "$(command -v kamal-proxy)"'], { encoding: 'utf8' }).stdout;
  const nginx = /[\d.]{3,}/.exec(spawnSync('nginx', ['-v'], { encoding: 'utf8' }).stderr ?? '')?.[0];
  return { ...(digest ? { 'kamal-proxy': `sha256:${digest.slice(0, 12)}` } : {}), ...(nginx ? { nginx } : {}) };
}

export const pairEntries = (work: string): readonly Entry[] => [
  {
    name: 'kamal-proxy, two processes',
    configuration:
      `Start the new process, \`kamal-proxy deploy --health-check-interval ${HEALTH_INTERVAL}\` (default: 1 s), ` +
      "then SIGTERM to the old one. Kamal's own time for SSH and Docker is left out.",
    missing: !isInstalled('kamal-proxy') && 'kamal-proxy is not on the PATH',
    noRestart: 'Kamal leaves restarts to Docker',
    enter: () => enterKamal(join(work, 'kamal'), 8020),
  },
  {
    name: 'nginx, two processes',
    configuration:
      'Start the new process, wait for its answer, rewrite the upstream, reload, wait for the old worker to end, ' +
      'then SIGTERM to the old process. One worker, kept connections, no access log.',
    missing: !isInstalled('nginx') && 'nginx is not on the PATH',
    noRestart: 'nginx starts no application',
    enter: () => enterNginx(join(work, 'nginx'), 8030),
  },
];
