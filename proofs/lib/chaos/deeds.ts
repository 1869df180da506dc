import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Orders } from './orders.ts';
import { found, signal } from './processes.ts';
import type { Build, Planned, Role, Target } from './schedule.ts';
import type { Stage } from './stage.ts';
import type { Supervisor } from './supervisor.ts';

const LOOK_MS = 20;
/** A launcher, or a phase, is waited for so long. */
const WATCH_MS = 20_000;
/** How long a signal waits for its process. On a busy machine, it may take long to return from an earlier kill. */
const RETURN = { limitMs: 60_000, lookMs: 250 };

type Victim = Readonly<{ role: Role; which: number }>;

/** Does what the schedule says, and counts what really was done. */
export class Deeds {
  /** By kind; a signal only when a process got it. */
  readonly done: Record<string, number> = {};
  kills = 0;
  deploys = 0;
  readonly #stage: Stage;
  readonly #orders: Orders;
  readonly #supervisor: Supervisor;
  readonly #underway = new Set<Promise<void>>();
  readonly #faults: unknown[] = [];
  /** A killed process stays in the process table for a moment, and must not count twice. */
  readonly #killed = new Set<number>();

  constructor(stage: Stage, orders: Orders, supervisor: Supervisor) {
    this.#stage = stage;
    this.#orders = orders;
    this.#supervisor = supervisor;
  }

  /** Begins the deed; what takes its time goes on beside the next ones. */
  begin(deed: Planned): void {
    const doing = this.#do(deed)
      .catch((fault) => {
        this.#faults.push(fault);
      })
      .finally(() => this.#underway.delete(doing));
    this.#underway.add(doing);
  }

  /** Throws what went wrong in our own hands. */
  async finish(): Promise<void> {
    while (this.#underway.size > 0) await Promise.all(this.#underway);
    if (this.#faults.length > 0) throw new AggregateError(this.#faults, `${this.#faults.length} deeds went wrong`);
  }

  /** A new commit of the target, and the order to deploy it. */
  async deploy(target: Target, build: Build): Promise<string | null> {
    await this.#stage.commit(target, build);
    const transaction = await this.#orders.give({ kind: 'up', target, ref: null });
    if (transaction !== null) this.deploys += 1;
    return transaction;
  }

  async #do(deed: Planned): Promise<void> {
    switch (deed.kind) {
      case 'kill':
        await this.#hit(deed, (pid) =>
          deed.role === 'daemon' ? this.#killDaemon(pid, deed.awayMs) : this.#kill(pid, `kill ${deed.role}`),
        );
        return;
      case 'stop':
        return this.#stop(deed, deed.forMs);
      case 'deploy':
        if ((await this.deploy(deed.target, deed.build)) !== null) this.#count(`deploy ${deed.build}`);
        return;
      case 'kill-in':
        return this.#killIn(deed.target, deed.phase, deed.awayMs);
      case 'kill-launcher':
        return this.#killLauncher();
      case 'restart':
        if ((await this.#orders.give({ kind: 'restart', target: deed.target })) !== null) this.#count('restart');
        return;
      case 'cancel':
      case 'expire':
        return this.#withdraw(deed.kind, deed.target);
      case 'freeze':
      case 'hold':
        return this.#brake(deed.kind, deed.target, deed.forMs);
      case 'fill-disk':
        return this.#fillDisk(deed.forMs);
    }
  }

  /** Waits until `send` has reached a process of the role. Returns its pid, or `null` if none came in time. */
  async #hit({ role, which }: Victim, send: (pid: number) => boolean): Promise<number | null> {
    const until = performance.now() + RETURN.limitMs;
    while (performance.now() < until) {
      const all = found(this.#stage.fleet).filter((one) => one.role === role && !this.#killed.has(one.pid));
      const one = all[Math.floor(which * all.length)];
      if (one !== undefined && send(one.pid)) return one.pid;
      await pause(RETURN.lookMs);
    }
    this.#count(`missed ${role}`);
    return null;
  }

  async #stop(victim: Victim, forMs: number): Promise<void> {
    const stopped = await this.#hit(victim, (pid) => signal(pid, 'SIGSTOP'));
    if (stopped === null) return;
    this.#count(`stop ${victim.role}`);
    await pause(forMs);
    signal(stopped, 'SIGCONT');
  }

  #kill(pid: number, name: string): boolean {
    if (this.#killed.has(pid) || !signal(pid, 'SIGKILL')) return false;
    this.#killed.add(pid);
    this.kills += 1;
    this.#count(name);
    return true;
  }

  #killDaemon(pid: number, awayMs: number, name = 'kill daemon'): boolean {
    const isKilled = this.#kill(pid, name);
    if (isKilled) this.#supervisor.noteKill(pid, awayMs);
    return isKilled;
  }

  async #killIn(target: Target, phase: string, awayMs: number): Promise<void> {
    const transaction = await this.deploy(target, 'good');
    if (transaction === null) return;
    const signal = AbortSignal.timeout(WATCH_MS);
    for await (const followed of this.#stage.fleet.client.events({ transaction, signal })) {
      const phases =
        followed.kind === 'snapshot'
          ? followed.transaction.phases.map((one) => one.phase)
          : followed.kind === 'event' && followed.event.event === 'phase'
            ? [followed.event.phase]
            : [];
      if (phases.includes(phase)) {
        const daemons = found(this.#stage.fleet).filter(({ role }) => role === 'daemon');
        for (const { pid } of daemons) this.#killDaemon(pid, awayMs, `kill daemon in ${phase}`);
        return;
      }
      if (followed.kind === 'snapshot' && followed.transaction.result !== null) return;
      if (followed.kind === 'event' && followed.event.event === 'outcome') return;
    }
  }

  async #killLauncher(): Promise<void> {
    const until = performance.now() + WATCH_MS;
    if ((await this.deploy('notes', 'good')) === null) return;
    while (performance.now() < until) {
      const launcher = found(this.#stage.fleet).find(({ role }) => role === 'launcher');
      if (launcher !== undefined && this.#kill(launcher.pid, 'kill launcher')) return;
      await pause(LOOK_MS);
    }
  }

  async #withdraw(kind: 'cancel' | 'expire', target: Target): Promise<void> {
    const transaction = this.#orders.newest(target);
    if (transaction !== undefined && (await this.#orders.give({ kind, transaction })) !== null) this.#count(kind);
  }

  async #brake(kind: 'freeze' | 'hold', target: Target, forMs: number): Promise<void> {
    const engaged = await this.#stage.fleet.idunn(kind, 'engage', target, '--reason', 'chaos');
    if (engaged.code === 0) this.#count(kind);
    await pause(forMs);
    await this.#stage.fleet.idunn(kind, 'clear', target);
  }

  async #fillDisk(forMs: number): Promise<void> {
    const { disk } = this.#stage;
    if (disk === null) return;
    const ballast = join(disk, 'ballast');
    fill(ballast);
    this.#count('fill-disk');
    await pause(forMs);
    rmSync(ballast, { force: true });
  }

  #count(name: string): void {
    this.done[name] = (this.done[name] ?? 0) + 1;
  }
}

/** Writes until not a single block is free. */
function fill(file: string): void {
  const descriptor = openSync(file, 'a');
  try {
    for (let bytes = 1 << 20; bytes >= 4_096;) {
      try {
        writeSync(descriptor, Buffer.alloc(bytes, 1));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
        bytes /= 2;
      }
    }
  } finally {
    closeSync(descriptor);
  }
}
