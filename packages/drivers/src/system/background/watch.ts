import { statfs } from 'node:fs/promises';
import type { Timers } from '@idunn/kernel';
import type { BackgroundWork } from '@idunn/kernel/helper';
import { unfitFileSystem } from '../linux/file-systems.ts';
import { ifAllowed, lowerPriority, withDescendants } from './priority.ts';
import { diskGauges, type Gauge, type GaugeReading, isShort, isTight, nextLookMs } from './room.ts';

/** How often new processes are searched for. Most have inherited their priority. */
const SEARCH_MS = 250;

type Child = Parameters<BackgroundWork['addChild']>[0];

export interface WatchOptions {
  readonly timers: Timers;
  readonly nice: number;
  readonly gauges: readonly Gauge[];
  /** Called once, when a disk gets tight. */
  readonly onTight: () => void;
}

/** Follows the processes of one piece of background work, and the room that it leaves. */
export class WorkWatch implements BackgroundWork {
  readonly #options: WatchOptions;
  readonly #gauges = new Map<Gauge, number>();
  readonly #finders: (() => Promise<readonly number[]>)[] = [];
  readonly #parents = new Map<number, number>();
  readonly #short = new AbortController();
  readonly #cancel = { look: (): void => {}, search: (): void => {} };
  #children: readonly Child[] = [];
  #shortage: GaugeReading | null = null;
  #wasTight = false;
  #hasEnded = false;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#add(options.gauges);
    this.#cancel.search = options.timers.after(SEARCH_MS, () => void this.#search());
  }

  /** Aborted at a shortage. */
  get signal(): AbortSignal {
    return this.#short.signal;
  }

  addChild(child: Child): void {
    if (child.pid === undefined || this.#hasEnded) return;
    this.#children = [...this.#children, child];
    lowerPriority(child.pid, this.#options.nice);
  }

  addProcesses(find: () => Promise<readonly number[]>): void {
    this.#finders.push(find);
  }

  async addDisk(directory: string): Promise<void> {
    const disk = await statfs(directory).catch(() => null);
    // A network's disk may hang a synchronous read, and no service has its data there.
    if (disk !== null && unfitFileSystem(disk.type) === null) this.#add(diskGauges(directory));
  }

  lacksDisk(): boolean {
    return this.#shortage !== null && this.#shortage.resource !== 'memory';
  }

  /** Returns the shortage, also one that came since the last look. */
  end(): GaugeReading | null {
    this.#hasEnded = true;
    this.#cancel.look();
    this.#cancel.search();
    return this.#shortage ?? this.#read().find(isShort) ?? null;
  }

  #add(gauges: readonly Gauge[]): void {
    for (const gauge of gauges) this.#gauges.set(gauge, gauge.free());
    this.#look();
  }

  #read(): readonly GaugeReading[] {
    return [...this.#gauges].map(([gauge, freeAtStart]) => ({ ...gauge, free: gauge.free(), freeAtStart }));
  }

  #look(): void {
    this.#cancel.look();
    if (this.#hasEnded || this.#shortage !== null) return;
    const readings = this.#read();
    this.#shortage = readings.find(isShort) ?? null;
    if (this.#shortage !== null) {
      this.#short.abort();
      void this.#kill();
      return;
    }
    if (!this.#wasTight && readings.some(isTight)) {
      this.#wasTight = true;
      this.#options.onTight();
    }
    this.#cancel.look = this.#options.timers.after(nextLookMs(readings), () => this.#look());
  }

  async #found(): Promise<readonly number[]> {
    return (await Promise.all(this.#finders.map((find) => find().catch(() => [])))).flat();
  }

  async #kill(): Promise<void> {
    for (const pid of await this.#found()) ifAllowed(() => process.kill(pid, 'SIGKILL'));
  }

  async #search(): Promise<void> {
    const { timers, nice } = this.#options;
    const found = await this.#found();
    if (this.#hasEnded) return;
    // A pid names its child only until that is reaped (F12).
    this.#children = this.#children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    const roots = [...found, ...this.#children.flatMap(({ pid }) => pid ?? [])];
    for (const pid of withDescendants(roots, this.#parents)) lowerPriority(pid, nice);
    this.#cancel.search = timers.after(SEARCH_MS, () => void this.#search());
  }
}
