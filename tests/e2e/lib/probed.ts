import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after } from 'node:test';
import { unless } from '@idunn/kernel';
import type { Fleet } from './fleet.ts';
import { until } from './until.ts';

/** A daemon or an agent that runs with `event-probe.mjs`. Each call rejects after an uncaught error there. */
export interface Probed {
  /**
   * Runs `job`, and returns the number of I/O operations that the process started meanwhile. At operation `stopAt`,
   * the process stands still while `job`'s signal aborts. With `during`, only the operations count that fall into an
   * outgoing HTTP request with that path.
   */
  count(stopAt: number | null, during: string | null, job: (signal: AbortSignal) => Promise<void>): Promise<number>;
  collectGarbage(): Promise<unknown>;
  /** One line for each open descriptor and each process of the fleet, without the numbers that differ between jobs. */
  resources(): string[];
}

/** Adds the probe to the daemons and agents that this file starts. Returns the function that connects to one. */
export function preloadProbe(): (fleet: Fleet, pid: number) => Promise<Probed> {
  const directory = mkdtempSync('/tmp/iprobe-');
  after(() => rmSync(directory, { recursive: true }));
  process.env['NODE_OPTIONS'] = `--import=${import.meta.resolve('./event-probe.mjs')}?directory=${directory}`;
  return async ({ client, work }, pid) => {
    // A new daemon deploys its observer, which must not count as left behind by a job.
    await until(
      () => client.status('observer'),
      (status) =>
        status.ok && status.value.targets.some(({ target, admitted }) => target === 'observer' && admitted !== null),
    );
    return connectProbe(join(directory, String(pid)), pid, work);
  };
}

function connectProbe(path: string, pid: number, work: string): Probed {
  const [socket, messages, ended] = [connect(path), new EventEmitter(), new AbortController()];
  socket.on('close', () => ended.abort(new Error(`the process ${pid} has ended`)));
  createInterface({ input: socket })
    .on('error', () => {})
    .on('line', (line) => {
      for (const [name, value] of Object.entries(JSON.parse(line))) messages.emit(name, value);
    });
  messages.on('fault', (stack: string) => ended.abort(new Error(`the process ${pid} did not catch ${stack}`)));
  async function request(order: unknown): Promise<number> {
    socket.write(`${JSON.stringify(order)}\n`);
    return (await unless(ended.signal, once(messages, 'count')))[0];
  }
  let cancellation = new AbortController();
  async function cancelAndContinue(): Promise<void> {
    cancellation.abort();
    await until(
      () => read(`/proc/${pid}/stat`),
      (stat) => stat.includes(') T '),
    );
    // The cancellation leaves this process in its next turn.
    setImmediate(() => process.kill(pid, 'SIGCONT'));
  }
  messages.on('stopping', () => void cancelAndContinue());
  return {
    async count(stopAt, during, job) {
      cancellation = new AbortController();
      await request({ stopAt, during });
      await job(cancellation.signal);
      return request({ stopAt: null, during: null });
    },
    collectGarbage: () => request('collect'),
    resources() {
      const processes = [...new Set([...descendantsOf(String(pid)), ...processesIn(work)])];
      const names = processes.map((one) => `process ${read(`/proc/${one}/comm`).trim()}`);
      return [...descriptorsOf(pid), ...names].map((line) => line.replace(/[\w-]*\d[\w-]*/g, '#'));
    },
  };
}

/** An entry of /proc may vanish while it is read. */
function unlessGone<T>(look: () => T, otherwise: T): T {
  try {
    return look();
  } catch {
    return otherwise;
  }
}

const read = (file: string): string => unlessGone(() => readFileSync(file, 'utf8'), '');

const descriptorsOf = (pid: number): string[] =>
  readdirSync(`/proc/${pid}/fd`).flatMap((fd) => unlessGone(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)], []));

const descendantsOf = (pid: string): string[] =>
  unlessGone(() => readdirSync(`/proc/${pid}/task`), [])
    .flatMap((thread) => read(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? [])
    .flatMap((child) => [child, ...descendantsOf(child)]);

/** Also finds the orphans, which are no longer descendants. */
const processesIn = (directory: string): string[] =>
  readdirSync('/proc').filter((pid) =>
    [read(`/proc/${pid}/cmdline`), unlessGone(() => readlinkSync(`/proc/${pid}/cwd`), '')].some((text) =>
      text.includes(directory),
    ),
  );
