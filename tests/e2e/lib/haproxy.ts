import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { HaproxySettings } from '@idunn/config';
import { freePort } from '@idunn/router/testing';
import type { Scope } from './fleet.ts';
import type { Server } from './server.ts';
import { until } from './until.ts';

const PROGRAM = process.env['IDUNN_TEST_HAPROXY'] ?? '/usr/sbin/haproxy';

/** Why no HAProxy can be started here; `false` when one can. */
export const NO_HAPROXY = existsSync(PROGRAM) ? false : 'HAProxy is not installed';

export interface TestHaproxy {
  readonly directory: string;
  /** The operator's own configuration. */
  readonly main: string;
  readonly settings: HaproxySettings;
  /** Its table for fleet.toml. */
  readonly toml: string;
  /** One line to the master socket, as an operator sends it. */
  ask(line: string): Promise<string>;
  /** The pid of the worker that takes new connections; a reload changes it. */
  worker(): Promise<number>;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export interface TestHaproxyOptions {
  /** Words before the program, such as those of `taskset`. */
  readonly before?: readonly string[];
  readonly threads?: number;
}

/** A HAProxy of the test's own, with no listener until Idunn gives it one. */
export async function startHaproxy(
  scope: Pick<Scope, 'after'>,
  options: TestHaproxyOptions = {},
): Promise<TestHaproxy> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-haproxy-'));
  const main = join(directory, 'haproxy.cfg');
  const places = { socket: join(directory, 'master.sock'), directory: join(directory, 'of idunn'), program: PROGRAM };
  const settings = { ...places, router_port: await freePort() };
  await mkdir(settings.directory);
  const admin = join(directory, 'admin.sock');
  await writeFile(main, `global\n  nbthread ${options.threads ?? 2}\n  maxconn 1000\n  stats socket ${admin}\n`);
  let end = (): Promise<void> => Promise.resolve();
  const haproxy: TestHaproxy = {
    directory,
    main,
    settings,
    toml: `[haproxy]\n${Object.entries(settings)
      .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
      .join('')}`,
    ask: (line) => text(connect(settings.socket).end(`${line}\n`)).catch(() => ''),
    worker: async () => Number(/^(\d+) +worker/m.exec(await haproxy.ask('show proc'))?.[1]),
    async start() {
      const own = [PROGRAM, '-W', '-S', settings.socket, '-f', main, '-f', settings.directory] as const;
      const [program, ...words] = [...(options.before ?? []), ...own];
      const started = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
      const exited = once(started, 'exit');
      end = async () => {
        started.kill('SIGTERM');
        await exited;
      };
      let said = '';
      started.stderr.setEncoding('utf8').on('data', (more: string) => (said += more));
      await until(async () => {
        if (started.exitCode !== null) throw new Error(`HAProxy did not start: ${said}`);
        // HAProxy 3.2 lists a worker before that listens.
        return said.includes('Loading success') ? haproxy.worker() : Number.NaN;
      }, Number.isInteger);
    },
    stop: () => end(),
  };
  scope.after(async () => {
    await haproxy.stop();
    await rm(directory, { recursive: true, force: true });
  });
  await haproxy.start();
  return haproxy;
}

/** The steps of docs/guides/proxies.md on Debian's haproxy.service. */
export const HAPROXY_STEPS = `mkdir -p /etc/haproxy/idunn
echo 'EXTRAOPTS="-S /run/haproxy-master.sock -f /etc/haproxy/idunn"' >> /etc/default/haproxy
systemctl enable haproxy
systemctl restart haproxy`;

/** In a booted server; fleet.toml needs no table then. */
export async function enableHaproxy(server: Server): Promise<void> {
  await server.sh(HAPROXY_STEPS);
}
