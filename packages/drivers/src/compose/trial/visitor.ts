// Reaches the website of a copy. The machine has no address in its network, so a helper process enters that network.
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type ReplayOrders, replayedPageSchema } from '@idunn/authority';
import type { HealthContract } from '@idunn/config';
import { messageOf, parseJsonOrNull, pause, type Timers } from '@idunn/kernel';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';

/** `nsenter` comes with the package util-linux. */
const NSENTER = '/usr/bin/nsenter';
const ERROR_CHARACTERS = 500;
/**
 * The helper may fail because the container has just ended. After this many failures in a row, the machine is taken to
 * be at fault.
 */
const LOSS_LIMIT = 3;

/** The pause after a failed probe. An error page is costly, and many of them would keep the copy from being idle. */
const PAUSE_MS = { step: 50, longest: 2_000 } as const;

const probedSchema = z.object({ good: z.boolean(), said: z.string() });
const replayedSchema = z.object({
  pages: z.array(replayedPageSchema),
  /** When each request began, in milliseconds since the helper was told to replay. */
  tries: z.array(z.object({ index: z.int(), atMs: z.number() })),
});
export type ReplayedOnCopy = z.infer<typeof replayedSchema>;

interface Address {
  readonly host: string;
  readonly port: number;
  /** A process in the website's network. */
  readonly pid: number;
}

interface Helper {
  address: Address;
  readonly child: ChildProcess;
  readonly answers: AsyncIterator<string>;
  errors: string;
}

/** Sends requests to a copy's website through a helper process, which ends with the signal or with the daemon. */
export class CopyVisitor {
  readonly #program: ComposeContext['visitor'];
  readonly #timers: Timers;
  readonly #health: HealthContract;
  readonly #signal: AbortSignal;
  readonly #lost = new AbortController();
  #helper: Helper | null = null;
  #losses = 0;
  #badProbes = 0;

  constructor(
    { visitor, timers }: Pick<ComposeContext, 'visitor' | 'timers'>,
    health: HealthContract,
    signal: AbortSignal,
  ) {
    [this.#program, this.#timers, this.#health, this.#signal] = [visitor, timers, health, signal];
  }

  /** Aborted, with a clause as its reason, if the helper cannot run on this machine. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Probes the website once, as the attendant would. Returns `true` if it is healthy, `false` if the helper gave no
   * answer, and otherwise a text that says what is wrong. That text is not redacted.
   */
  async isServing(address: Address): Promise<boolean | string> {
    if (this.#helper?.address.pid !== address.pid) this.close();
    const helper = (this.#helper ??= this.#enter(address));
    const probed = await this.#ask({ ...address, pids: [address.pid] }, probedSchema);
    this.#losses = probed === null && existsSync(`/proc/${address.pid}`) ? this.#losses + 1 : 0;
    if (probed === null) this.close();
    else helper.address = address;
    if (this.#losses >= LOSS_LIMIT && !this.#signal.aborted)
      this.#lost.abort(`Idunn could not enter the copy’s network (${helper.errors.trim()})`);
    if (probed?.good === false) await pause(this.#timers, this.#pauseMs(), this.#signal);
    return probed !== null && (probed.good || `is not healthy (${probed.said})`);
  }

  /**
   * Replays the requests, or returns `null` if no website was reached. Time that the processes in `pids` spend waiting
   * for a CPU does not count against a page.
   */
  async replay({ requests, repeated }: ReplayOrders, pids: readonly number[]): Promise<ReplayedOnCopy | null> {
    return this.#ask({ ...this.#helper?.address, pids, replay: { requests, repeated } }, replayedSchema);
  }

  close(): void {
    this.#helper?.child.kill('SIGKILL');
    this.#helper = null;
  }

  #pauseMs(): number {
    return Math.min(PAUSE_MS.longest, PAUSE_MS.step * this.#badProbes++);
  }

  #enter(address: Address): Helper {
    const words = [`--net=/proc/${address.pid}/ns/net`, '--', ...this.#program];
    const child = spawn(NSENTER, words, { cwd: '/', env: {}, signal: this.#signal, killSignal: 'SIGKILL' });
    const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const helper = { address, child, answers, errors: '' };
    const note = (text: string): void => void (helper.errors = (helper.errors + text).slice(0, ERROR_CHARACTERS));
    child.on('error', (error) => note(messageOf(error)));
    child.stderr.setEncoding('utf8').on('data', note);
    child.stdin.on('error', () => {});
    return helper;
  }

  async #ask<T>(order: object, schema: z.ZodType<T>): Promise<T | null> {
    const [helper, health] = [this.#helper, this.#health];
    if (helper === null || health.kind !== 'attended') return null;
    const probe = health.probe.kind === 'http' ? health.probe : { kind: 'tcp' };
    helper.child.stdin?.write(`${JSON.stringify({ ...order, probe, timeoutMs: health.timeoutMs })}\n`);
    const { value = '' } = await helper.answers.next();
    return schema.safeParse(parseJsonOrNull(value)).data ?? null;
  }
}
