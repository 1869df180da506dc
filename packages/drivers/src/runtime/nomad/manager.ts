import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { absent, type Evidence, type Outcome, ok, refusal, refused, seen, type Timers, unknown } from '@idunn/kernel';
import type { NomadContract, NomadSettings } from '@idunn/release';
import { z } from 'zod';
import {
  createPrivate,
  DRAFT,
  makeDirectory,
  namesIn,
  placePrivate,
  readOwnIfThere,
  unlinkIfThere,
} from '../../system/files.ts';
import { killGroup, parseHierarchies, removeGroup, whenEmpty } from '../../system/linux/control-group.ts';
import { findPrlimit, openFilesWords } from '../../system/linux/limits.ts';
import { ownPidNamespace, readArgv } from '../../system/linux/proc.ts';
import { userWords } from '../../system/user/words.ts';
import { managedFiles } from '../process/join/joined-files.ts';
import type { ManagedProcess, ManagedStart, ManagedState, ProcessManager } from '../supervisor/manager.ts';
import { askNomad } from './api.ts';
import { jobOf } from './job.ts';
import { usableNode } from './node.ts';
import type { StarterOrders, StarterReceipt } from './orders.ts';
import { ANSWERS, stateOf, whyEnded, whyUnplaced } from './state.ts';

const STARTER = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? './starter.ts' : './starter.js', import.meta.url),
);
const RECEIPT = '.receipt';
/** A start is looked for so often and so many times. Nomad is asked at every tenth look. */
const LOOK_MS = 20;
const LOOKS = 3_000;
/** Nomad frees the resources of a predecessor a moment after its end, and then tries the placement again. */
const LOOKS_FOR_ROOM = 100;
const END_MS = 15_000;
/** Between two blocking queries, and after one that failed. */
const REST_MS = 50;
const RETRY_MS = 1_000;

export interface NomadOptions {
  readonly fleet: string;
  /** The fleet's runtime directory. */
  readonly runtime: string;
  /** The current `[nomad]` table. */
  readonly settings: () => NomadSettings;
  readonly timers: Timers;
}

/** Runs each process as the one allocation of a job of its own, on this machine's node. */
export class NomadManager implements ProcessManager<NomadContract> {
  readonly writesToFifo = true;
  readonly #options: NomadOptions;
  readonly #directory: string;
  readonly #closed = new AbortController();

  constructor(options: NomadOptions) {
    this.#options = options;
    this.#directory = join(options.runtime, 'nomad');
  }

  async start(start: ManagedStart<NomadContract>): Promise<Outcome<ManagedProcess>> {
    const { name, request, words, runs, attached } = start;
    const settings = this.#options.settings();
    const { limits } = request.launch;
    const node = await usableNode(settings);
    if (!node.ok) return node;
    const prlimit = openFilesWords(limits, findPrlimit());
    if (!prlimit.ok) return prlimit;
    const unified = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8')).find(
      (one) => one.name === 'unified',
    );
    if (unified === undefined) return refused(refusal('manager-shares-group', 'No cgroup2 is mounted here.'));
    const files = this.#files(name);
    const urls = [files.orders, request.log].map((file) => pathToFileURL(file).href);
    const job = jobOf({
      id: this.#id(name),
      target: request.target,
      node: node.value,
      argv: [process.execPath, '--no-warnings', '--v8-pool-size=0', STARTER, ...urls, `\${NOMAD_ALLOC_ID}`],
      user: process.geteuid?.() === 0 ? null : userInfo().username,
      limits,
    });
    if (!job.ok) return job;
    const [program = words.argv[0], ...args] = [...prlimit.value, ...userWords(runs), ...words.argv];
    const orders: StarterOrders = {
      argv: [program, ...args],
      environment: words.environment,
      cwd: words.cwd,
      output: managedFiles(this.#options.runtime, name).output,
      ...(attached && { streams: attached.streams }),
      hierarchy: unified.mount,
      pidNamespace: ownPidNamespace(),
      receipt: files.receipt,
    };
    // The starter makes no log: a job that is run again must not bring back one that was deleted.
    await createPrivate(request.log, '');
    await makeDirectory(this.#directory);
    await placePrivate(files.orders, JSON.stringify(orders));
    const body = { Job: job.value, EnforceIndex: true, JobModifyIndex: 0 };
    const registered = await askNomad(settings, 'jobs', z.unknown(), { method: 'POST', body });
    return registered.ok ? this.#whenStarted(name) : registered;
  }

  async #whenStarted(name: string): Promise<Outcome<ManagedProcess>> {
    const unit = this.#id(name);
    for (let look = 1; look <= LOOKS && !this.#closed.signal.aborted; look += 1) {
      await this.#pause(LOOK_MS);
      const failed = look % 10 === 0 ? await this.#failure(name, look >= LOOKS_FOR_ROOM) : null;
      // After the question: a program that ends at once has been started all the same.
      const receipt = await this.#started(name);
      if (receipt !== null) return ok({ pid: receipt.pid, run: receipt.allocation, unit });
      if (failed !== null) return failed;
    }
    return refused(refusal('nomad-task-failed', `The job ${unit} did not start within a minute.`));
  }

  async #failure(name: string, mustBePlaced: boolean): Promise<Outcome<never> | null> {
    const [evaluations, allocations] = await Promise.all([
      askNomad(this.#options.settings(), `job/${this.#id(name)}/evaluations`, ANSWERS.evaluations),
      askNomad(this.#options.settings(), `job/${this.#id(name)}/allocations`, ANSWERS.allocations),
    ]);
    if (!evaluations.ok) return evaluations;
    if (!allocations.ok) return allocations;
    const placed = allocations.value.value ?? [];
    const unplaced = mustBePlaced && placed.length === 0 ? whyUnplaced(evaluations.value.value ?? []) : null;
    if (unplaced !== null)
      return refused(refusal('nomad-placement-failed', `Nomad places no allocation: ${unplaced}.`));
    const ended = whyEnded(placed);
    return ended === null ? null : refused(refusal('nomad-task-failed', `Nomad did not start the program: ${ended}.`));
  }

  async find(name: string): Promise<Evidence<ManagedState>> {
    // Before Nomad is asked, so that its answer knows the receipt's allocation.
    const receipt = await this.#started(name);
    const [job, allocations] = await Promise.all([
      askNomad(this.#options.settings(), `job/${this.#id(name)}`, ANSWERS.job),
      askNomad(this.#options.settings(), `job/${this.#id(name)}/allocations`, ANSWERS.allocations),
    ]);
    if (!job.ok) return unknown(job.refusal.reason);
    if (job.value.value === null) return absent;
    if (!allocations.ok) return unknown(allocations.refusal.reason);
    return seen(stateOf(job.value.value, allocations.value.value ?? [], receipt));
  }

  async remove(name: string): Promise<Outcome<'removed'>> {
    const { orders, receipt } = this.#files(name);
    for (const file of [orders, orders + DRAFT]) await unlinkIfThere(file);
    const purge = { method: 'DELETE', query: { purge: 'true' } } as const;
    const purged = await askNomad(this.#options.settings(), `job/${this.#id(name)}`, z.unknown(), purge);
    if (!purged.ok) return purged;
    // Nomad ends the task in its own time, and without control groups only its process group.
    const group = this.#receipt(name)?.group;
    if (group !== undefined) {
      if (process.geteuid?.() === 0) killGroup(group);
      if ((await whenEmpty(group, END_MS, this.#options.timers)).kind !== 'absent') {
        return refused(refusal('nomad-task-failed', `Processes of the job ${this.#id(name)} outlive it.`));
      }
      if (basename(group).startsWith('idunn-')) removeGroup(group);
    }
    for (const file of [receipt + DRAFT, receipt]) await unlinkIfThere(file);
    return ok('removed');
  }

  subscribe(listener: (name: string) => void): void {
    void this.#watch(listener);
  }

  /** Whenever one of the fleet's jobs changes, all that were started are told: looking at one costs little. */
  async #watch(listener: (name: string) => void): Promise<void> {
    const { signal } = this.#closed;
    for (let index = '0'; !signal.aborted; await this.#pause(index === '0' ? RETRY_MS : REST_MS)) {
      const ask = { query: { prefix: this.#id('') }, after: { index, signal } };
      const jobs = await askNomad(this.#options.settings(), 'jobs', z.unknown(), ask);
      index = jobs.ok ? jobs.value.index : '0';
      const files = await namesIn(this.#directory).catch(() => []);
      if (signal.aborted) return;
      for (const file of files) if (file.endsWith(RECEIPT)) listener(file.slice(0, -RECEIPT.length));
    }
  }

  close(): void {
    this.#closed.abort();
  }

  /** The receipt, once its process is no starter any more. */
  async #started(name: string): Promise<StarterReceipt | null> {
    const receipt = this.#receipt(name);
    if (receipt === null) return null;
    const words = await readArgv(receipt.pid).catch((): readonly string[] => []);
    return words.includes(receipt.allocation) ? null : receipt;
  }

  #receipt(name: string): StarterReceipt | null {
    return JSON.parse(readOwnIfThere(this.#files(name).receipt) ?? 'null') as StarterReceipt | null;
  }

  #files(name: string): { readonly orders: string; readonly receipt: string } {
    return { orders: join(this.#directory, `${name}.orders`), receipt: join(this.#directory, name + RECEIPT) };
  }

  #id(name: string): string {
    return `idunn-${this.#options.fleet}-${name}`;
  }

  #pause(delayMs: number): Promise<void> {
    const { signal } = this.#closed;
    return new Promise((resolve) => {
      const withdraw = this.#options.timers.after(delayMs, end);
      function end(): void {
        withdraw();
        signal.removeEventListener('abort', end);
        resolve();
      }
      signal.addEventListener('abort', end);
    });
  }
}
