import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { promisify } from 'node:util';
import { eventually } from '../../tests/router/lib/rig.ts';

const onCore = (core: string): readonly [string, ...string[]] =>
  process.argv.includes('--unpinned') ? ['env'] : ['taskset', '-c', core];

/** The proxy under test has the first core to itself; load and services share the second. */
export const ON_PROXY_CORE = onCore('0');
export const ON_LOAD_CORE = onCore('1');

export const isInstalled = (program: string): boolean => spawnSync(program, ['-h']).error === undefined;

/** Why this machine cannot run the benchmark, if so. */
export function lack(): string | undefined {
  if (process.getuid?.() !== 0) return 'it makes namespaces: run it as root';
  if (['wrk', 'h2load', 'haproxy', 'ip'].every(isInstalled)) return undefined;
  return 'programs are missing: apt-get install wrk nghttp2-client haproxy nginx-light iproute2';
}

/** It ends with the benchmark's namespace. */
export const start = ([program = '', ...words]: readonly string[], env = process.env): ChildProcess =>
  spawn(program, words, { env, stdio: ['ignore', 'ignore', 'inherit'] });

export const run = async ([program = '', ...words]: readonly string[], env = process.env): Promise<string> =>
  (await promisify(execFile)(program, words, { env })).stdout;

export const listening = (port: number): Promise<void> =>
  eventually(`port ${port} is listened on`, () => {
    const socket = connect(port, '127.0.0.1');
    return once(socket, 'connect').then(
      () => socket.destroy().destroyed,
      () => false,
    );
  });

const withChildren = (pid: number): readonly number[] => [
  pid,
  ...(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []).map(Number),
];

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** User and system time of every thread of a program and its workers. */
export const cpuUs = (pid: number): number =>
  sum(
    withChildren(pid)
      .flatMap((one) => readdirSync(`/proc/${one}/task`).map((task) => `/proc/${one}/task/${task}/schedstat`))
      .map((file) => Number.parseInt(readFileSync(file, 'utf8'), 10) / 1_000),
  );

export const residentMib = (pid: number): number =>
  sum(withChildren(pid).map((one) => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${one}/status`, 'utf8'))?.[1]))) /
  1_024;
