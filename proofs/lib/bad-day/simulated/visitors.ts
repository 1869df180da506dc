import type { AccessBatches, AccessRecord } from '@idunn/drivers';
import { pause, type Timers } from '@idunn/kernel';
import type { Ledger } from '../ledger.ts';
import type { AppState } from '../server.ts';
import { fits, showsPage } from './data.ts';
import type { Machine } from './host.ts';
import { SERVICE, variableOf } from './sources.ts';

const VISITORS = 4;
export const ROUND_MS = 400;
/** How long a program with the bug `crash` lives after its first visit. */
const CRASH_MS = 12_000;
/** The pages beside `/notes`. */
const FURTHER_PAGES = ['/about', '/help', '/terms'];

/** Visitors who take turns, and the access log that they leave. */
export class SimulatedVisitors {
  isAway = false;
  readonly #machine: Machine;
  readonly #ledger: Ledger;
  readonly #hasFurtherPages: boolean;
  readonly #log: AccessRecord[] = [];
  /** By activation, when it got its first visit. */
  readonly #firstVisitMs = new Map<string, number>();
  #visits = 0;

  constructor(machine: Machine, ledger: Ledger, hasFurtherPages: boolean) {
    this.#hasFurtherPages = hasFurtherPages;
    this.#machine = machine;
    this.#ledger = ledger;
    this.#comeAgain();
  }

  /** Opens the page and sends the form. `null` if the route leads to no running program. */
  visit(): AppState | null {
    const { world, disk, sources } = this.#machine;
    const activation = world.route(SERVICE)?.members[0]?.activation ?? '';
    const plan = sources.launched.get(activation);
    if (plan === undefined || world.processes.get(activation)?.alive !== true) return null;
    this.#visits += 1;
    const code = sources.codeOf(plan);
    const hasPage = showsPage(code, disk.data);
    const works = hasPage && code.bug !== 'form' && variableOf(plan)?.startsWith('bad') !== true;
    this.#record('GET', hasPage ? 200 : 500);
    if (hasPage) this.#record('POST', works ? 200 : 500);
    if (this.#hasFurtherPages)
      for (const path of FURTHER_PAGES) this.#record('GET', code.bug === 'vanish' ? 404 : 200, path);
    if (works) {
      disk.data = { ...disk.data, notes: [...disk.data.notes, this.#visits] };
      this.#ledger.acknowledge(this.#visits, world.time.clock.wallMs());
    }
    if (code.bug === 'crash') this.#crashInTime(activation);
    const isSound = works && code.bug !== 'crash' && code.bug !== 'vanish';
    return { version: code.version, fits: fits(code, disk.data), works: isSound, notes: disk.data.notes };
  }

  #crashInTime(activation: string): void {
    const { world } = this.#machine;
    const [nowMs, process] = [world.time.clock.wallMs(), world.processes.get(activation)];
    const firstMs = this.#firstVisitMs.get(activation) ?? nowMs;
    this.#firstVisitMs.set(activation, firstMs);
    if (process !== undefined && nowMs - firstMs >= CRASH_MS) world.end(process, false);
  }

  /** With `timers`, it goes on to yield new requests. */
  async *accessLog(sinceMs: number, timers: Timers | null, signal: AbortSignal): AccessBatches {
    let read = this.#log.length;
    yield this.#log.filter(({ atMs }) => atMs >= sinceMs);
    yield 'end';
    if (timers === null) return;
    for (; !signal.aborted; await pause(timers, ROUND_MS, signal)) {
      const batch = this.#log.slice(read);
      read += batch.length;
      yield batch;
    }
  }

  #record(method: string, status: number, path = '/notes'): void {
    const [atMs, client] = [this.#machine.world.time.clock.wallMs(), `192.0.2.${this.#visits % VISITORS}`];
    this.#log.push({ atMs, client, method, host: 'app', path, status, bytes: 0, durationMs: 0 });
  }

  #comeAgain(): void {
    this.#machine.world.time.aside(ROUND_MS / VISITORS, () => {
      if (!this.isAway) this.visit();
      this.#comeAgain();
    });
  }
}
