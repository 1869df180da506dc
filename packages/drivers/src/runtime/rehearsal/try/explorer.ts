import { spawn } from 'node:child_process';
import { closeSync, constants, existsSync, fchmodSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { systemTimers } from '@idunn/kernel';
import { watchCpuWait, withoutWaiting } from '@idunn/kernel/helper';
import { libc, runsBesideFirst } from '@idunn/kernel/ownership';
import type { ObservedRun } from '@idunn/release';
import { processIds } from '@idunn/system/linux/proc';
import { NO_REDIS } from '../start/empty-redis.ts';
import { listeningSockets, openDecoys } from './network.ts';
import type { ExplorerOrders, ExplorerResult } from './orders.ts';
import { askPage, askPages, type ServiceAddress } from './pages.ts';
import { watchWrites } from './written.ts';

// The program that runs inside the sandbox of `idunn try`, in place of the rehearser. It starts the app's programs and
// records what they do.

const OUTPUT_CHARACTERS = 32_768;
const LOOK_MS = 100;
/**
 * How long to keep waiting for the given port once another port is open, because that one may be for metrics or a
 * debugger. A program without a port also runs this long.
 */
const GRACE_MS = 2_000;
const NO_NETWORK = 'Error: this release command has no network, so no Redis. Let the service do that when it starts.';

const [, , ordersFile = ''] = process.argv;
const orders = JSON.parse(readFileSync(ordersFile, 'utf8')) as ExplorerOrders;
const { trial } = orders;
const isBeside = runsBesideFirst(orders);
const givenPort = trial.port ?? orders.endpoint?.port ?? null;
const programs = orders.companions.map((one, index) => ({ ...one, ...trial.roles[index] }));
const runs: ObservedRun[] = [];

const seenByDecoys = await openDecoys([givenPort], () => runs.at(-1)?.name ?? '');
// Ports that are open already are not the app's. The exception is the given port if the app is the sandbox's first
// process, because it may be listening by now.
const foreignPorts = listeningSockets().flatMap(({ port }) => (isBeside && port === givenPort ? [] : port));
const listening = () => listeningSockets().filter(({ port }) => !foreignPorts.includes(port));
const listWritten = watchWrites(trial.places, performance.timeOrigin, [dirname(orders.result)]);

const time = { ...systemTimers, monotonicMs: () => performance.now() };
const waitedMs = watchCpuWait(time, () => processIds().filter((pid) => pid !== process.pid));
/** A trial has a low priority, so time in which the app waits for CPU is not held against it. */
const workedMs = (): number => performance.now() - waitedMs();

await runEach('migration');
const service = begin('service', { ...orders, name: 'service' });
const untilMs = workedMs() + orders.timeoutMs;
const at = await whereItAnswers();
const processes = programs.filter(({ kind }) => kind === 'process');
for (const one of processes) begin('process', one);
const settled = pause(Math.max(0, ...processes.map(({ settleMs }) => settleMs)));
const pages = at !== null && trial.speaksHttp ? await askPages(at, orders, untilMs + waitedMs()) : [];
const ports = listening();
await settled;
await runEach('command');

const { written, unseen } = await listWritten();
// A program that failed for want of ~/.cache needs a writable home, although it could write nothing there.
const home = trial.places.find(({ place }) => place === 'home')?.path;
if (runs.some(({ exitCode, output }) => exitCode && output.includes(`${home}/.cache`)))
  written.push({ place: 'home', store: null, path: '', kind: 'directory', bytes: 0, existed: false });
const explored: ExplorerResult = {
  runs,
  givenPort,
  askedPort: at !== null && 'port' in at ? at.port : null,
  listening: ports,
  pages,
  written,
  ...seenByDecoys(),
};
explored.unseen.push(...unseen);
writeFileSync(orders.result, JSON.stringify(explored), { mode: 0o600, flag: 'wx' });
process.exit(0);

/** Starts a program and adds it to `runs`. That entry then receives the program's output and its end. */
function begin(kind: ObservedRun['kind'], { name, argv, cwd }: Pick<(typeof programs)[0], 'name' | 'argv' | 'cwd'>) {
  const run: ObservedRun = { kind, name, end: 'running', exitCode: null, signal: null, output: '' };
  // Send the output through a FIFO, as a deployment does. Node's own pipes are sockets, which a program cannot open as
  // /dev/stdout.
  const fifo = join(dirname(orders.result), `output-${runs.push(run)}`);
  if (kind === 'service' && isBeside) return { run, ended: null, pid: 1 };
  libc()?.mkfifo(fifo, 0o600);
  const reader = new Socket({ fd: openSync(fifo, constants.O_RDONLY | constants.O_NONBLOCK), writable: false });
  reader.setEncoding('utf8').on('data', (text: string) => {
    run.output += text;
    // Drop all of the line that was truncated, because a part of a secret could not be redacted.
    if (run.output.length > OUTPUT_CHARACTERS) run.output = run.output.slice(-OUTPUT_CHARACTERS).replace(/.*\n?/, '');
  });
  const output = openSync(fifo, constants.O_WRONLY);
  fchmodSync(output, 0o666);

  const [file = '', ...args] = argv;
  const env = (kind === 'migration' && trial.withoutRedis) || orders.environment;
  const child = spawn(file, args, { cwd, env, stdio: ['ignore', output, output], detached: true });
  closeSync(output);
  const ended = new Promise((resolve) => {
    child.on('error', ({ message }) => resolve(Object.assign(run, { end: 'not-started', output: message })));
    child.on('exit', (exitCode, signal) => resolve(Object.assign(run, { end: 'exited', exitCode, signal })));
  });
  return { run, ended, pid: child.pid };
}

/** Runs the programs of one kind one after another, and kills each that exceeds its time. */
async function runEach(kind: ObservedRun['kind']): Promise<void> {
  for (const one of programs.filter((program) => program.kind === kind)) {
    const { run, ended, pid } = begin(kind, one);
    const late = new Promise((resolve) =>
      withoutWaiting(time, waitedMs).after(one.timeoutMs ?? 0, () => resolve('late')),
    );
    const isLate = (await Promise.race([ended, late])) === 'late';
    if (run.exitCode && trial.withoutRedis && run.output.includes(NO_REDIS)) run.output += `\n${NO_NETWORK}\n`;
    if (!isLate || pid === undefined) continue;
    process.kill(-pid, 'SIGKILL');
    await ended;
    run.end = 'timed-out';
  }
}

/** Waits for the address at which the service answers. Returns `null` if it ends first, or has no port in time. */
async function whereItAnswers(): Promise<ServiceAddress | null> {
  const socketPath = trial.port === undefined ? orders.socket : null;
  let graceEndMs = givenPort === null ? performance.now() + GRACE_MS : Number.POSITIVE_INFINITY;
  for (; service.run.end === 'running' && workedMs() < untilMs; await pause(LOOK_MS)) {
    if (socketPath !== null && existsSync(socketPath)) return { socketPath };
    const open = listening().map(({ address, port }) => ({
      host: address.replace(/^(0\.0\.0\.0|::)$/, '127.0.0.1'),
      port,
    }));
    const given = open.find(({ port }) => port === givenPort);
    if (given !== undefined) return given;
    if (open.length > 0) graceEndMs = Math.min(graceEndMs, performance.now() + GRACE_MS);
    if (performance.now() < graceEndMs) continue;
    // The given port did not open within the grace, so try the other open ports.
    if (!trial.speaksHttp) return open[0] ?? null;
    for (const other of open) if ((await askPage(other, '/', trial.headers)).status !== null) return other;
    graceEndMs = Number.POSITIVE_INFINITY;
  }
  return null;
}
