import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { readFileSync, renameSync, statSync, writeFileSync, writeSync } from 'node:fs';
// The machine's timers do not keep this process alive while its program is down.
import { setTimeout as pause } from 'node:timers/promises';
import { watchCpuWait, withoutWaiting } from '@idunn/kernel/helper';
import { type Listener, listenerOf, runsBesideFirst, strayDatabases } from '@idunn/kernel/ownership';
import { realMachine } from '@idunn/workload/attending';
import { z } from 'zod';
import { checkOrder, runCheck } from './check.ts';
import { descendants } from './descendants.ts';
import { LIMITS } from './limits.ts';
import { relayLook } from './look-relay.ts';
import { healthOf, judge } from './model/health.ts';
import { bad, type ProbeResult } from './model/reading.ts';
import { ofItself } from './probes/of-itself.ts';
import { lookAt } from './probes/probe.ts';
import { askPage } from './replay/ask.ts';
import { readRequests, withLogins } from './replay/private.ts';
import { visitPages } from './replay/visit.ts';
import { processOrders, RunningPrograms } from './running-programs.ts';

/**
 * Runs a program, probes it as the attendant would until it is healthy, and writes the result. The rehearser signs
 * nothing and contacts no other component. Its parent stops both processes.
 */
const probe = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('http'),
    method: z.string(),
    path: z.string(),
    statuses: z.array(z.int()),
    body: z.string().nullable(),
    headers: z.exactOptional(z.record(z.string(), z.string())),
  }),
  z.strictObject({ kind: z.literal('tcp') }),
  z.strictObject({ kind: z.literal('process') }),
  z.strictObject({
    kind: z.literal('command'),
    argv: z.array(z.string()),
    environment: z.record(z.string(), z.string()),
    cwd: z.string(),
  }),
]);
const paths = z.array(z.string());
const ordersSchema = z.strictObject({
  schema: z.literal('idunn.rehearsal-orders/v1'),
  argv: z.array(z.string()).min(1),
  environment: z.record(z.string(), z.string()),
  cwd: z.string(),
  companions: z
    .array(z.strictObject({ name: z.string(), argv: z.array(z.string()), cwd: z.string(), settleMs: z.int() }))
    .default([]),
  probe,
  endpoint: z.strictObject({ host: z.string(), port: z.int() }).nullable(),
  socket: z.string().nullable().default(null),
  intervalMs: z.int().positive(),
  probeTimeoutMs: z.int().positive(),
  successes: z.int().positive(),
  timeoutMs: z.int().positive(),
  result: z.string(),
  processes: processOrders.optional(),
  check: checkOrder.optional(),
  inlet: z.string().optional(),
  search: z.strictObject({ stores: paths, own: paths, shared: paths, uid: z.int() }).optional(),
  replay: z
    .strictObject({
      requests: z.array(
        z.strictObject({
          method: z.string(),
          path: z.string(),
          headers: z.record(z.string(), z.string()),
          timeoutMs: z.int(),
          isPrivate: z.literal(true).optional(),
          follow: z.strictObject({ skipped: paths, patienceMs: z.int() }).optional(),
        }),
      ),
      requestsFifo: z.string().optional(),
      repeated: z.enum(['failing', 'working']),
      restartMs: z.int().positive(),
      isRehearsal: z.boolean(),
    })
    .optional(),
});
type Orders = z.infer<typeof ordersSchema>;

/** While a program starts, the pause between probes begins short and grows up to the program's interval. */
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 1_000;
const RESTART_PAUSE_MS = 100;

const [, , ordersFile = ''] = process.argv;
const orders = ordersSchema.parse(JSON.parse(readFileSync(ordersFile, 'utf8')));
const { requests: listed = [], requestsFifo } = orders.replay ?? {};
// Read before the program starts, so that it cannot take the requests from the fifo.
const requests = requestsFifo === undefined ? listed : readRequests(requestsFifo);
const machine = realMachine;
let newest = bad('it has not been probed yet');
let over = false;
let isHealthy = false;
let hasRecovered = false;
const programs = new RunningPrograms(() => machine.monotonicMs(), pause);

// The orders file was just written. Use its time, because a file's time compares exactly only with another file's.
const begunMs = statSync(ordersFile).mtimeMs;
const startedMs = machine.monotonicMs();
let program = runsBesideFirst(orders) ? Object.assign(new EventEmitter() as ChildProcess, { pid: 1 }) : beginMain();
const waitedMs = watchCpuWait(machine, () => (program.pid === 1 ? [1, ...descendants()] : descendants()));
/** A rehearsal has a low priority, so these timers do not count the time in which the program waits for CPU. */
const patientMachine = { ...machine, ...withoutWaiting(machine, waitedMs) };
const withdrawTimeout = patientMachine.after(orders.timeoutMs, () =>
  end(false, {
    ...newest,
    said: `${newest.said}; it was not healthy within ${orders.timeoutMs / 1_000} s`,
  }),
);
program.on('error', (error) => end(false, bad(`it cannot be started: ${error.message}`)));
program.on('exit', (code, signal) => {
  const when = isHealthy ? 'beside its further processes' : 'before it was healthy';
  end(false, { ...newest, said: `the program ${howEnded(code, signal)} ${when}; last health check: ${newest.said}` });
});
await look();

function begin({
  argv: [file = '', ...args],
  cwd,
  environment,
}: Pick<Orders, 'argv' | 'cwd' | 'environment'>): ChildProcess {
  return spawn(file, args, { cwd, env: environment, stdio: ['ignore', 'inherit', 'inherit'] });
}

function beginMain(): ChildProcess {
  return programs.start('main', (orders.endpoint ?? orders.socket) === null, () => begin(orders));
}

function beginCompanion({ name, argv, cwd }: Orders['companions'][number]): ChildProcess {
  return programs.start(name, true, () => begin({ argv, cwd, environment: orders.environment }));
}

async function look(): Promise<void> {
  const longestMs = Math.min(orders.intervalMs, LONGEST_PAUSE_MS);
  const { probe, endpoint, socket, probeTimeoutMs: timeoutMs, successes } = orders;
  let health = healthOf('unproven');
  for (;;) {
    const before = newest.said;
    newest = await ofItself(await lookAt({ probe, endpoint, socket, timeoutMs }, patientMachine), orders, listener);
    if (over) return;
    health = judge(health, newest.good, { successes, failures: successes });
    if (health.verdict === 'good') return orders.replay?.isRehearsal === false ? replayAtOnce() : accompany();
    if (!newest.good && newest.said !== before) writeResult(`${orders.result}.so-far`, false, newest, {});
    // A refused connection costs the program nothing, so it is tried more often than a request or a command.
    const isSilent = probe.kind !== 'command' && !newest.good && newest.status === null;
    const share = isSilent ? LIMITS.afterGrant.shareOfStart : LIMITS.quickMs.growth - 1;
    const pauseMs = Math.min(Math.max(FIRST_PAUSE_MS, share * (machine.monotonicMs() - startedMs)), longestMs);
    // A `process` probe only shows that the program still runs, so it needs the full interval to prove anything.
    await pause(probe.kind === 'process' ? orders.intervalMs : pauseMs);
  }
}

/** A replay that is not a rehearsal starts the companions, but does not wait for them to settle. */
function replayAtOnce(): void {
  beginCompanions();
  end(true, newest);
}

async function replay({ repeated, restartMs }: NonNullable<Orders['replay']>): Promise<object> {
  const beganMs = machine.monotonicMs();
  const address = { host: '127.0.0.1', port: 0, ...orders.endpoint, socket: orders.socket };
  const pages = await visitPages(requests, repeated, {
    ask: withLogins((request, index, read) => {
      // The mark tells which of the program's output belongs to the request.
      unlessRefused(() => writeSync(1, `idunn: request ${index}\n`));
      return askPage(request, address, patientMachine, read);
    }),
    recover: () => recover(restartMs),
    pause,
    nowMs: () => machine.monotonicMs(),
  });
  return { pages, requestsMs: machine.monotonicMs() - beganMs };
}

function beginCompanions(): void {
  for (const one of orders.companions) beginCompanion(one).on('error', () => {});
}

async function recover(restartMs: number): Promise<boolean> {
  const answers = async (): Promise<boolean> =>
    (await lookAt({ ...orders, timeoutMs: orders.probeTimeoutMs }, patientMachine)).good;
  // A blocked program still accepts connections, so only a request shows that it works.
  if (orders.probe.kind === 'http' && (await answers())) return true;
  if (program.pid === 1) return false;
  hasRecovered = true;
  for (const pid of descendants()) unlessRefused(() => process.kill(pid, 'SIGKILL'));
  let isLate = false;
  patientMachine.after(restartMs, () => (isLate = true));
  const runs = (): boolean => (program.exitCode ?? program.signalCode) === null && !isLate;
  while (runs()) await pause(FIRST_PAUSE_MS);
  program = beginMain().on('error', () => {});
  do {
    await pause(RESTART_PAUSE_MS);
    if (!runs()) return false;
  } while (!(await answers()));
  beginCompanions();
  return true;
}

/** Runs the call and ignores two expected errors: the process has ended (ESRCH), or the pipe is full (EAGAIN). */
function unlessRefused(call: () => unknown): void {
  try {
    call();
  } catch (error) {
    if (!/^(?:ESRCH|EAGAIN)$/.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** As in a deployment, the companions start once the program is healthy. */
function accompany(): void {
  isHealthy = true;
  withdrawTimeout();
  for (const companion of orders.companions) {
    const failed = (how: string): void => end(false, bad(`its process ${companion.name} ${how}`));
    beginCompanion(companion)
      .on('error', (error) => failed(`cannot be started: ${error.message}`))
      .on('exit', (code, signal) => failed(howEnded(code, signal)));
  }
  machine.after(Math.max(0, ...orders.companions.map(({ settleMs }) => settleMs)), () => end(true, newest));
}

function howEnded(code: number | null, signal: string | null): string {
  return code === null ? `was ended by ${signal}` : `ended with ${code}`;
}

/** Finds who listens on the port. The rehearser may see the whole machine, so another process could have answered. */
function listener(port: number): Promise<Listener> {
  const { IDUNN_ACTIVATION: activation = '' } = orders.environment;
  return listenerOf({ pid: program.pid ?? 0, activation }, port);
}

/**
 * Reports the first verdict and ignores later ones. An exit during the replay therefore counts against a page, and does
 * not change the verdict.
 */
function end(passed: boolean, last: ProbeResult): void {
  if (over) return;
  over = true;
  void report(passed, last);
}

async function report(passed: boolean, last: ProbeResult): Promise<void> {
  const programMs = machine.monotonicMs() - startedMs;
  const databases =
    orders.search === undefined ? [] : await strayDatabases(orders.search, { pids: descendants(), sinceMs: begunMs });
  const replayed = passed && orders.replay ? await replay(orders.replay) : {};
  const processes = passed && orders.processes ? await programs.watch(orders.processes, hasRecovered) : undefined;
  // The check comes last, because it may write.
  const check = passed && orders.check ? await runCheck(orders.check, checkSetting()) : undefined;
  writeResult(orders.result, passed, last, { databases, programMs, processes, check, ...replayed });
  if (passed && orders.inlet !== undefined) await serveLook(orders.inlet);
  process.exit(0);
}

function checkSetting(): Parameters<typeof runCheck>[1] {
  const { cwd, environment, endpoint, socket } = orders;
  const address = (endpoint ?? socket) === null ? null : { host: '127.0.0.1', port: 0, ...endpoint, socket };
  return { cwd, environment, address, after: (ms, then) => patientMachine.after(ms, then) };
}

/** Relays a look's connections to the program, until either of them ends. */
function serveLook(inlet: string): Promise<unknown> {
  const app = orders.socket === null ? { host: '127.0.0.1', port: 0, ...orders.endpoint } : { path: orders.socket };
  return Promise.race([relayLook(inlet, app), once(program, 'exit')]);
}

function writeResult(file: string, passed: boolean, { said, status, body }: ProbeResult, more: object): void {
  const draft = `${orders.result}.draft`;
  const result = { schema: 'idunn.rehearsal-result/v1', passed, said, status, body, ...more };
  writeFileSync(draft, `${JSON.stringify(result)}\n`, { mode: 0o600 });
  renameSync(draft, file);
}
