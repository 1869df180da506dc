import { statfs } from 'node:fs/promises';
import type { Clock, Timers } from '@idunn/kernel';
import { type BackgroundWork, type CpuSample, CpuWaitMeter, type KillNote } from '@idunn/kernel/helper';
import { unfitFileSystem } from '../linux/file-systems.ts';
import { CpuFloor } from './cpu-floor.ts';
import { canRaisePriority, ifAllowed, lowerPriority, PERMANENT_NICE, withDescendants } from './priority.ts';
import type { WaitCause } from './report-waiting.ts';
import { diskGauges, type Gauge, type GaugeReading, isShort, isTight, nextLookMs } from './room.ts';

/** How often new processes are searched for, and their use of CPU is sampled. */
const SEARCH_MS = 250;

type Child = Parameters<BackgroundWork['addChild']>[0];

export interface WatchOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly sample: (pids: readonly number[]) => CpuSample;
  readonly nice: number;
  readonly gauges: readonly Gauge[];
  /** Called once, when a disk gets tight. */
  readonly onTight: () => void;
  /** Called after each sample. */
  readonly onWaited: (totalMs: number, cause: WaitCause) => void;
}

/** Follows the processes of one piece of background work, and the room that it leaves. */
export class WorkWatch implements BackgroundWork {
  readonly #options: WatchOptions;
  readonly #gauges = new Map<Gauge, { readonly freeAtStart: number; freeBefore: readonly [number, number] }>();
  readonly #finders: (() => Promise<readonly number[]>)[] = [];
  readonly #parents = new Map<number, number>();
  readonly #short = new AbortController();
  readonly #cancel = { look: (): void => {}, search: (): void => {} };
  readonly #cpu = new CpuWaitMeter();
  readonly #floor: CpuFloor;
  readonly #mostNice: number;
  #sampledAtMs: number;
  #queues = 0;
  #queuedMs = 0;
  #children: readonly Child[] = [];
  #shortage: GaugeReading | null = null;
  #killNote: KillNote | null = null;
  #wasTight = false;
  #hasEnded = false;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#floor = new CpuFloor(options.nice);
    this.#mostNice = canRaisePriority() ? options.nice : PERMANENT_NICE;
    this.#sampledAtMs = options.clock.monotonicMs();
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
    lowerPriority(child.pid, this.#floor.nice, this.#mostNice);
  }

  addProcesses(find: () => Promise<readonly number[]>): void {
    this.#finders.push(find);
  }

  async addDisk(directory: string, writer?: 'engine'): Promise<void> {
    const disk = await statfs(directory).catch(() => null);
    // Skip a network file system. It may hang a synchronous read, and no service has its data there.
    if (disk === null || unfitFileSystem(disk.type) !== null) return;
    this.#add(diskGauges(directory).map((gauge) => ({ ...gauge, isSlowToStop: writer === 'engine' })));
  }

  lacksDisk(): boolean {
    return this.#shortage !== null && this.#shortage.resource !== 'memory';
  }

  waitedMs(): number {
    return this.#cpu.waitedMs + this.#queuedMs;
  }

  enterQueue(): () => void {
    this.#queues += 1;
    return () => void (this.#queues -= 1);
  }

  noteKill(note: KillNote): void {
    if (this.#killNote !== 'explained') this.#killNote = note;
  }

  get killNote(): KillNote | null {
    return this.#killNote;
  }

  /** Returns the shortage, also one that came since the last check. */
  end(): GaugeReading | null {
    this.#hasEnded = true;
    this.#cancel.look();
    this.#cancel.search();
    return this.#shortage ?? this.#read().find(isShort) ?? null;
  }

  #add(gauges: readonly Gauge[]): void {
    for (const gauge of gauges) {
      const free = gauge.free();
      this.#gauges.set(gauge, { freeAtStart: free, freeBefore: [free, free] });
    }
    this.#look();
  }

  #read(): readonly GaugeReading[] {
    return [...this.#gauges].map(([gauge, { freeAtStart, freeBefore }]) => ({
      ...gauge,
      read: gauge.free,
      free: gauge.free(),
      freeAtStart,
      freeRecently: freeBefore[0],
    }));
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
    const found = await this.#found();
    if (this.#hasEnded) return;
    // A pid names its child only until that is reaped (F12).
    this.#children = this.#children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    const roots = [...found, ...this.#children.flatMap(({ pid }) => pid ?? [])];
    const pids = withDescendants(roots, this.#parents);
    this.#sample(pids);
    for (const pid of pids) lowerPriority(pid, this.#floor.nice, this.#mostNice);
    this.#cancel.search = this.#options.timers.after(SEARCH_MS, () => void this.#search());
  }

  #sample(pids: readonly number[]): void {
    const { clock, sample, onWaited } = this.#options;
    const elapsedMs = clock.monotonicMs() - this.#sampledAtMs;
    this.#sampledAtMs += elapsedMs;
    const isQueued = this.#queues > 0 && pids.length === 0;
    if (isQueued) this.#queuedMs += elapsedMs;
    else this.#cpu.add(sample(pids), elapsedMs);
    this.#floor.adjust(this.#cpu);
    onWaited(this.waitedMs(), isQueued ? 'its turn' : 'CPU');
    for (const [gauge, past] of this.#gauges) {
      if (gauge.isSlowToStop) past.freeBefore = [past.freeBefore[1], gauge.free()];
    }
  }
}
