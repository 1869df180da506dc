import type { Clock, Ids } from '@idunn/kernel';
import type { Run } from '@idunn/region';
import type { Dice } from '../../seed.ts';
import type { VirtualTime } from '../../virtual-time.ts';
import type { BackgroundFaults } from './background-faults.ts';
import { asOf, type Commit, committed } from './data.ts';
import { type Disk, emptyDisk } from './disk.ts';
import type { RegionLedger } from './ledger.ts';
import { SimulatedRouter } from './router.ts';
import type { SimulatedServer } from './server.ts';
import type { ObjectStore } from './store.ts';

/** The world as a machine and its ports see it. */
export interface MachineWorld {
  readonly time: VirtualTime;
  readonly dice: Dice;
  readonly addedStores: ReadonlyMap<string, 'files' | 'postgres'>;
  readonly schemas: Map<string, number>;
  readonly storeIn: ReadonlyMap<string, string>;
  readonly ledger: RegionLedger;
  readonly store: ObjectStore;
  readonly server: SimulatedServer | null;
  readonly machines: readonly SimulatedMachine[];
  readonly ids: Ids;
  readonly backgroundFaults: BackgroundFaults;
  atPoint(machine: SimulatedMachine, name: string): void;
  reachesBucket(machine: SimulatedMachine): boolean;
  nextPosition(): number;
}

/** One machine through all its boots. Its programs and its router outlive a daemon; only its disk outlives a boot. */
export class SimulatedMachine {
  readonly name: string;
  readonly address: string;
  readonly world: MachineWorld;
  readonly disk: Disk;
  /** By service: a program that may write, and whether it takes requests yet. */
  readonly programs = new Map<string, { isReady: boolean }>();
  /** By service: the copier that runs. */
  readonly copiers = new Map<string, Copier>();
  router: SimulatedRouter = new SimulatedRouter(this);
  daemon: { end(): void } | null = null;
  isOn = false;
  /** The number of active faults of each kind, so that two may overlap. */
  readonly faults = {
    'no-bucket': 0,
    'no-restrictions': 0,
    'no-peers': 0,
    'never-ready': 0,
    'no-flush': 0,
    'late-uploads': 0,
  };
  readonly #skewMs: number;
  #boots = 0;
  #bootedMs = 0;
  #pausedUntilMs = 0;

  constructor(world: MachineWorld, index: number, skewMs: number) {
    this.world = world;
    this.disk = emptyDisk(world);
    this.name = `m${index}`;
    this.address = `10.0.0.${index}:7600`;
    this.#skewMs = skewMs;
  }

  get run(): Run {
    return { member: this.name, run: `boot-${this.name}-${this.#boots}` };
  }

  get isPaused(): boolean {
    return this.world.time.nowMs < this.#pausedUntilMs;
  }

  wallMs(): number {
    return this.world.time.clock.wallMs() + this.#skewMs;
  }

  /** The clocks of the present boot. */
  clock(): Clock {
    const bootedMs = this.#bootedMs;
    return { wallMs: () => this.wallMs(), monotonicMs: () => this.world.time.nowMs - bootedMs, bootId: this.run.run };
  }

  /** Fires in this boot or never. A timer that is due during a pause fires after it. */
  after(delayMs: number, fire: () => void): () => void {
    const { time } = this.world;
    const boot = this.#boots;
    const due = (): void => {
      if (!this.isOn || boot !== this.#boots) return;
      if (this.isPaused) cancel = time.after(this.#pausedUntilMs - time.nowMs, due);
      else fire();
    };
    let cancel = time.after(delayMs, due);
    return () => cancel();
  }

  pause(forMs: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.world.time.nowMs + forMs);
  }

  resume(): void {
    this.#pausedUntilMs = 0;
  }

  boot(): void {
    this.isOn = true;
    this.#boots += 1;
    this.#bootedMs = this.world.time.nowMs;
    this.router = new SimulatedRouter(this);
    this.resume();
  }

  /**
   * Turns the machine off. With `isAbrupt`, each database may lose its unsynced commits, even if the bucket has them.
   */
  powerOff(isAbrupt: boolean): void {
    if (!this.isOn) return;
    const { ledger, dice } = this.world;
    this.daemon?.end();
    for (const service of this.programs.keys()) this.stopProgram(service);
    this.copiers.clear();
    for (const [service, { data, synced }] of this.disk.databases) {
      const left = isAbrupt ? asOf(data, Math.max(synced, data.length - dice.between(0, 6))) : data;
      this.place(service, left);
      if (left !== data) ledger.note({ kind: 'fell-behind', run: this.run, service, data: left });
    }
    this.isOn = false;
    ledger.note({ kind: 'run-ended', run: this.run });
  }

  dataOf(service: string): Commit | null {
    return this.disk.databases.get(service)?.data ?? null;
  }

  schemaOf(service: string): number {
    const { server, storeIn } = this.world;
    return (server?.databaseOf(service) ?? this.dataOf(storeIn.get(service) ?? service))?.schema ?? 0;
  }

  /** Replaces the service's data durably. */
  place(service: string, data: Commit | null): void {
    if (data === null) this.disk.databases.delete(service);
    else this.disk.databases.set(service, { data, synced: data.length });
  }

  startProgram(service: string): { isReady: boolean } {
    const program = { isReady: false };
    this.stopProgram(service);
    this.programs.set(service, program);
    this.world.ledger.note({ kind: 'started', run: this.run, service, data: this.dataOf(service) });
    // A program writes as it starts, before it gets any request.
    this.write(service);
    return program;
  }

  stopProgram(service: string): void {
    if (this.programs.delete(service)) this.world.ledger.note({ kind: 'stopped', run: this.run, service });
  }

  write(service: string): void {
    if (this.world.server !== null) return this.world.server.write(this, service);
    const data = committed(this.dataOf(service));
    this.disk.databases.set(service, { data, synced: this.disk.databases.get(service)?.synced ?? 0 });
    this.world.ledger.note({ kind: 'wrote', run: this.run, service, data, wallMs: this.wallMs() });
  }
}

export interface Copier {
  readonly stamp: number;
  isFlushing: boolean;
  /** For a copier that works in rounds: when the next one begins, by the wall clock. */
  dueMs: number;
  /** A flush waits for the next round. */
  isAwaited: boolean;
  /** The last upload that the copier saw the bucket accept. */
  sent: { readonly data: Commit; readonly position: number; readonly untilMs: number } | null;
}
