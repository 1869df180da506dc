// Reaches the websites of a copy. The machine has no address in its network, so a helper process enters that network.
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type InspectionOrders, replayedPageSchema } from '@idunn/authority';
import { type HealthContract, healthOfWebsite, type ProjectWebsite } from '@idunn/config';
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
  /** When each request began, by the monotonic clock, which all processes share. */
  tries: z.array(z.object({ index: z.int(), atMs: z.number() })),
});
export type ReplayedOnCopy = z.infer<typeof replayedSchema>;

interface WebsiteReplay extends InspectionOrders {
  /** How long earlier websites took, and how many share the remaining time. */
  readonly turn: { readonly spentMs: number; readonly websites: number };
}

interface Address {
  readonly host: string;
  readonly port: number;
  /** A process in the website's network. */
  readonly pid: number;
}

interface Helper {
  readonly pid: number;
  readonly child: ChildProcess;
  readonly answers: AsyncIterator<string>;
  errors: string;
}

/** A website that has answered a probe. */
interface Reached {
  readonly address: Address;
  readonly health: HealthContract;
}

/**
 * Sends requests to a copy's websites through a helper process, which ends with the signal or with the daemon. There is
 * only one helper at a time, because each costs the memory of a Node process.
 */
export class CopyVisitor {
  readonly #program: ComposeContext['visitor'];
  readonly #timers: Timers;
  readonly #health: HealthContract;
  readonly #signal: AbortSignal;
  readonly #lost = new AbortController();
  /** By the website's name. */
  readonly #reached = new Map<string | undefined, Reached>();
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
   * Probes a website once, as the attendant would. Returns `true` if it is healthy, `false` if the helper gave no
   * answer, and otherwise a text that says what is wrong. That text is not redacted.
   */
  async isServing(address: Address, website: ProjectWebsite): Promise<boolean | string> {
    const site = { address, health: healthOfWebsite(this.#health, website) };
    const helper = this.#helperIn(address);
    const probed = await this.#ask(site, { pids: [address.pid] }, probedSchema);
    this.#losses = probed === null && existsSync(`/proc/${address.pid}`) ? this.#losses + 1 : 0;
    if (probed === null) this.close();
    else this.#reached.set(website.name, site);
    if (this.#losses >= LOSS_LIMIT && !this.#signal.aborted)
      this.#lost.abort(`Idunn could not enter the copy’s network (${helper.errors.trim()})`);
    if (probed?.good === false) await pause(this.#timers, this.#pauseMs(), this.#signal);
    return probed !== null && (probed.good || `is not healthy (${probed.said})`);
  }

  /**
   * Replays one website's requests, or returns `null` if that website was not reached. Time that the processes in
   * `pids` spend waiting for a CPU does not count against a page.
   */
  async replay(
    website: string | undefined,
    replay: WebsiteReplay,
    pids: readonly number[],
  ): Promise<ReplayedOnCopy | null> {
    const site = this.#reached.get(website);
    return site === undefined ? null : this.#ask(site, { pids, replay }, replayedSchema);
  }

  /** A process in a website's network, or `null` if that website was not reached. */
  pidOf(website: string | undefined): number | null {
    return this.#reached.get(website)?.address.pid ?? null;
  }

  /** Starts a further helper, which relays a website to the inlet of a look. */
  relay(website: string | undefined, inlet: string, onEnd: () => void): void {
    const site = this.#reached.get(website);
    if (site === undefined) return onEnd();
    const { child } = this.#enter(site.address);
    child.on('close', onEnd).stdin?.write(`${JSON.stringify({ ...site.address, inlet })}\n`);
  }

  close(): void {
    this.#helper?.child.kill('SIGKILL');
    this.#helper = null;
  }

  #pauseMs(): number {
    return Math.min(PAUSE_MS.longest, PAUSE_MS.step * this.#badProbes++);
  }

  #helperIn(address: Address): Helper {
    if (this.#helper?.pid !== address.pid) this.close();
    return (this.#helper ??= this.#enter(address));
  }

  #enter(address: Address): Helper {
    const words = [`--net=/proc/${address.pid}/ns/net`, '--', ...this.#program];
    const child = spawn(NSENTER, words, { cwd: '/', env: {}, signal: this.#signal, killSignal: 'SIGKILL' });
    const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const helper = { pid: address.pid, child, answers, errors: '' };
    const note = (text: string): void => void (helper.errors = (helper.errors + text).slice(0, ERROR_CHARACTERS));
    child.on('error', (error) => note(messageOf(error)));
    child.stderr.setEncoding('utf8').on('data', note);
    child.stdin.on('error', () => {});
    return helper;
  }

  async #ask<T>({ address, health }: Reached, order: object, schema: z.ZodType<T>): Promise<T | null> {
    if (health.kind !== 'attended') return null;
    const helper = this.#helperIn(address);
    const probe = health.probe.kind === 'http' ? health.probe : { kind: 'tcp' };
    helper.child.stdin?.write(`${JSON.stringify({ ...address, ...order, probe, timeoutMs: health.timeoutMs })}\n`);
    const { value = '' } = await helper.answers.next();
    return schema.safeParse(parseJsonOrNull(value)).data ?? null;
  }
}
