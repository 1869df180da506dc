import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NginxSettings } from '@idunn/config';
import { freePort } from '@idunn/router/testing';
import type { Scope } from './fleet.ts';
import type { Server } from './server.ts';
import { until } from './until.ts';

const PROGRAM = '/usr/sbin/nginx';
const STREAM_MODULE = '/usr/lib/nginx/modules/ngx_stream_module.so';

/** Why no nginx can be started here; `false` when one can. */
export const NO_NGINX =
  existsSync(PROGRAM) && existsSync(STREAM_MODULE) ? false : 'nginx with its stream module is not installed';

export interface TestNginx {
  readonly directory: string;
  readonly settings: NginxSettings;
  /** Its table for fleet.toml. */
  readonly toml: string;
  /** Of the master. */
  pid(): number;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export interface TestNginxOptions {
  /** Words before the program, such as those of `taskset`. */
  readonly before?: readonly string[];
  readonly workers?: number;
  /** Directives for the `http` block. */
  readonly http?: string;
}

/** An nginx of the test's own, with no listener until Idunn gives it one. Under root its workers are another user. */
export async function startNginx(scope: Pick<Scope, 'after'>, options: TestNginxOptions = {}): Promise<TestNginx> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn nginx-'));
  await chmod(directory, 0o755);
  const at = (name: string): string => join(directory, name);
  const settings = {
    program: PROGRAM,
    configuration: at('nginx.conf'),
    http: at('conf.d'),
    stream: at('stream.d'),
    links: at('links'),
    status_port: await freePort(),
  };
  for (const one of [settings.http, settings.stream]) await mkdir(one);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((one) => `${one}_temp_path "${at(one)}";`);
  await writeFile(
    settings.configuration,
    `load_module ${STREAM_MODULE};
worker_processes ${options.workers ?? 2}; pid "${at('nginx.pid')}"; error_log "${at('error.log')}" warn;
events { worker_connections 1024; }
http { ${temporary.join(' ')} access_log off; ${options.http ?? ''} include conf.d/*.conf; }
stream { include "${settings.stream}/*.conf"; }
`,
  );
  let master: ChildProcess | null = null;
  const nginx: TestNginx = {
    directory,
    settings,
    toml: `[nginx]\n${Object.entries(settings)
      .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
      .join('')}`,
    pid: () => master?.pid ?? Number.NaN,
    async start() {
      const [program, ...words] = [
        ...(options.before ?? []),
        PROGRAM,
        '-c',
        settings.configuration,
        '-g',
        'daemon off;',
      ];
      master = spawn(program, words, { stdio: 'ignore' });
      await until(() => existsSync(at('nginx.pid')) && statSync(at('nginx.pid')).size > 0, Boolean);
    },
    async stop() {
      if (master === null || master.exitCode !== null) return;
      master.kill('SIGTERM');
      master.kill('SIGCONT');
      await once(master, 'exit');
    },
  };
  scope.after(async () => {
    await nginx.stop();
    await rm(directory, { recursive: true, force: true });
  });
  await nginx.start();
  return nginx;
}

/**
 * Debian's nginx.service in a booted server, as docs/guides/proxies.md sets it up; answers the table for fleet.toml.
 * The server may share this machine's network, so the default site goes, and the status port is a free one.
 */
export async function enableNginx(server: Server): Promise<string> {
  await server.sh(`rm -f /etc/nginx/sites-enabled/default
mkdir -p /etc/nginx/stream.d
echo 'stream { include /etc/nginx/stream.d/*.conf; }' >> /etc/nginx/nginx.conf
systemctl enable --now nginx 2>&1`);
  return `[nginx]\nstatus_port = ${await freePort()}\n`;
}
