import type { BackupVersion, LeaseRow, OwnerClaim, ReleaseRecord, RouteMember } from '@idunn/authority';
import type { Plan, SealedRelease } from '@idunn/config';
import type { Activation, Expected, IncarnationKey } from '@idunn/readiness';
import type { Dice } from '../seed.ts';
import type { VirtualTime } from '../virtual-time.ts';
import type { Behaviour } from './behaviour.ts';
import { SimulatedDatabase } from './database.ts';
import { Ledger, type WorldEvent } from './ledger.ts';
import type { SimulatedGrant } from './migrations.ts';
import { Pace } from './pace.ts';
import type { Process, SimulatedRun } from './process.ts';
import { SharedTraffic } from './traffic.ts';

/** The state root that a target writes to. */
export interface StateRoot {
  /** Lease rows in the stores. Each write checks them. */
  readonly rows: Map<string, LeaseRow>;
  /** Lease rows in a file next to the claim, for a program that checks no row. */
  readonly file: Map<string, LeaseRow>;
  claim: OwnerClaim | null;
  /** The id in the state's marker. */
  id?: string;
  /** A store that had content is gone. */
  lacks?: boolean;
  /** The epoch of the owner claim under which the state's marker says that a program is running. */
  inUseAt?: number | undefined;
  /** The daemon that keeps the stores open, from a change of the lease until it closes them or dies. */
  openIn?: { readonly alive: boolean };
  /** The machine that the state was copied to. */
  machine?: string;
  /** The last restore that started to swap the stores. */
  restore?: { readonly id: string; readonly isWhole: boolean };
}

export interface Route {
  members: readonly RouteMember[];
  /** The stage that it was published from. */
  served: string | null;
  generation: number;
  /** When the hold on requests ends, by the monotonic clock. */
  holdUntilMs: number;
  /** The start of the hold that `report` covers. */
  heldSinceMs?: number;
  held: { readonly request: number; readonly since: number }[];
  report: { held: number; failed: number; longestHoldMs: number };
  /** The report was delivered, so the next hold starts a new one. */
  isTold: boolean;
}

/** What the observer keeps of one incarnation. */
export interface Projection {
  readonly expected: Expected;
  activation: Activation | null;
  observed: Process['observed'] | null;
  /** `replaced` activations may come back. `spent` ones never do (I5). */
  replaced: readonly string[];
  spent: readonly string[];
  /** The newest receipt that it signed. */
  ready: { receipt: string; activation: string; epoch: number | null; sequence: number; observedAtMs: number } | null;
}

/** How often a driver polls a watched process, in case no notification of its exit arrives. */
const SWEEP_MS = 5_000;

/** What can be unreadable for a while: a target's processes, its lease row and claim, its route, or its policy. */
export type Unreadable = 'process' | 'lease' | 'route' | 'policy';

export interface StagedRoute {
  readonly stage: string;
  readonly members: readonly RouteMember[];
}

/** Everything outside Idunn: disks, processes, proxy, observer. It outlives every engine. */
export class World {
  readonly time: VirtualTime;
  readonly dice: Dice;
  readonly pace: Pace;
  readonly ledger: Ledger;
  readonly traffic: SharedTraffic = new SharedTraffic(this);
  readonly plans = new Map<string, Plan>();
  /** Maps each commit to the ref that it came from. */
  readonly refs = new Map<string, string>();
  /** The sealed releases that are installed. */
  readonly releases = new Map<string, SealedRelease>();
  /**
   * Releases whose files differ from their seal: files were only added, a sealed file changed, or all files are gone.
   */
  readonly altered = new Map<string, 'added' | 'changed' | 'missing'>();
  /** Releases whose added files were moved aside, with the programs that were running from them at that moment. */
  readonly setAside = new Map<string, readonly string[]>();
  readonly revocations = new Map<string, ReleaseRecord>();
  readonly collected: (readonly string[])[] = [];
  #markers = 0;
  readonly states = new Map<string, StateRoot>();
  readonly databases = new Map<string, SimulatedDatabase>();
  /** The migration driver's records, by grant. `bootId` is the boot in which the grant was spent. */
  readonly migrations = new Map<string, SimulatedGrant>();
  /** What the manifest of each backup says of its data, by file. */
  readonly backupVersions = new Map<string, BackupVersion>();
  readonly routes = new Map<string, Route>();
  /** For each route, the latest staged version that is not served yet. */
  readonly staged = new Map<string, StagedRoute>();
  /** Routes that a lagging proxy has accepted but does not serve yet. */
  readonly accepted = new Map<string, StagedRoute>();
  readonly activations = new Map<string, Activation>();
  /** The fleet that minted each activation. */
  readonly fleets = new Map<string, string>();
  readonly processes = new Map<string, Process>();
  readonly jobRuns: SimulatedRun[] = [];
  readonly projections = new Map<IncarnationKey, Projection>();
  /** The executable of each incarnation, as first published. */
  readonly sealedAs = new Map<IncarnationKey, string>();
  readonly spent = new Set<string>();
  readonly frozen = new Map<string, { by: string; reason: string } | 'unreadable'>();
  readonly held: World['frozen'] = new Map();
  /** What is unreadable now, with keys such as `process app`. */
  readonly unreadable = new Set<string>();
  /** Targets whose builds take minutes. */
  readonly slowBuilds = new Set<string>();
  /** How many times a driver inspected a process. */
  looks = 0;
  /** Targets whose processes are on an unresponsive disk. Inspecting them never returns. */
  readonly stuck = new Set<string>();
  /** How long a killed process takes to disappear. Meanwhile its connections are closed and it cannot be inspected. */
  endingMs = 0;
  /** How long the proxy takes to serve what it has accepted. */
  proxyLagMs = 0;
  observerUp = true;
  /** How many times the observer has restarted. */
  observers = 0;
  /** Overrides the behaviour of every program launched from now on. */
  mute: Behaviour | null = null;
  nextPid = 100;
  nextPort = 20_000;
  nextStage = 1;
  /** Reboot counts of the other machines. */
  readonly #reboots = new Map<string, number>();
  /** The current engine's listeners. */
  listeners: {
    died(target: string, activation: string): void;
    companionEnded(target: string, activation: string): void;
    correlated(incarnation: IncarnationKey): void;
    said(process: Process): void;
    firstWrite(process: Process, epoch: number): void;
    closed(process: Process): void;
    link(state: 'up' | 'down'): void;
  } = silent();

  constructor(time: VirtualTime, dice: Dice) {
    this.time = time;
    this.dice = dice;
    this.pace = new Pace(time);
    this.ledger = new Ledger(time, this.pace);
  }

  /** Replaces a target's state with another. Returns a function that puts the original back. */
  detach(target: string, instead: StateRoot = { rows: new Map(), file: new Map(), claim: null }): () => void {
    const own = this.stateOf(target);
    this.states.set(target, instead);
    this.ledger.note({ kind: 'disk', target, isAway: true });
    return () => {
      this.states.set(target, own);
      this.ledger.note({ kind: 'disk', target, isAway: false });
    };
  }

  /** A new id for a state's marker. */
  freshStateId(): string {
    this.#markers += 1;
    return `state-${this.#markers}`;
  }

  stateOf(target: string): StateRoot {
    const known = this.states.get(target);
    if (known !== undefined) return known;
    const made: StateRoot = { rows: new Map(), file: new Map(), claim: null };
    this.states.set(target, made);
    return made;
  }

  databaseOf(target: string): SimulatedDatabase {
    const database = this.databases.get(target) ?? new SimulatedDatabase(this, target);
    this.databases.set(target, database);
    return database;
  }

  route(name: string): Route | undefined {
    return this.routes.get(name);
  }

  /** Records a step of a move, with the target's running processes. */
  moved(target: string, step: Extract<WorldEvent, { kind: 'move' }>['step'], code: string | null = null): void {
    const own = [...this.processes.values()].filter((one) => one.isTreeAlive && one.activation.target === target);
    this.ledger.note({ kind: 'move', target, step, code, living: own.map(({ id }) => id) });
  }

  /** Stops the child and the job that a process has left behind. */
  empty(process: Process): void {
    process.cutJob();
    if (!process.child) return;
    process.child = false;
    this.ledger.note({ kind: 'emptied', activation: process.id });
  }

  /** A process exits, by itself or on a signal. Its children keep running. */
  end(process: Process, asked: boolean): void {
    if (!process.alive) return;
    process.alive = false;
    process.writing = false;
    if (asked && process.unanswered > 0) {
      this.ledger.note({ kind: 'cut', activation: process.id, requests: process.unanswered });
    }
    this.ledger.note({ kind: 'ended', activation: process.id, asked });
    process.database?.outlive(process.id);
    this.traffic.ended(process);
    this.time.after(this.toldOfAfterMs(process), () => {
      if (this.endingMs === 0) this.listeners.died(process.activation.target, process.id);
      this.listeners.closed(process);
    });
    if (this.endingMs === 0) return;
    process.ending = true;
    this.time.after(this.endingMs, () => {
      process.ending = false;
      this.listeners.died(process.activation.target, process.id);
    });
  }

  /**
   * The delay until the engine learns of a process's exit. A forked child keeps open the pipe that signals the exit. In
   * that case only the engine that spawned the process notices at once, and a later engine notices at its next poll.
   */
  toldOfAfterMs(process: Process): number {
    return process.child && process.parent !== this.listeners ? this.dice.between(1, SWEEP_MS) : 1;
  }

  /** Engages or clears an operator's freeze or hold. */
  stop(stop: 'freeze' | 'hold', target: string, engaged: { by: string; reason: string } | 'unreadable' | null): void {
    const stops = stop === 'freeze' ? this.frozen : this.held;
    if (engaged === null) stops.delete(target);
    else stops.set(target, engaged);
    this.ledger.note({ kind: 'stop', stop, target, engaged: engaged !== null });
  }

  bootOf(machine: string): string {
    return machine === 'local' ? this.time.bootId : `${machine}/boot-${this.#reboots.get(machine) ?? 0}`;
  }

  /** The machine on which an activation was started. */
  machineOf(activation: string): string {
    return /^(.+)\//.exec(this.processes.get(activation)?.handle.identity.bootId ?? '')?.[1] ?? 'local';
  }

  /** Reboots the machine. All its processes are gone, and no listener is notified of their exits. */
  reboot(machine = 'local'): void {
    this.ledger.note({ kind: 'reboot' });
    if (machine === 'local') this.traffic.forget();
    for (const process of this.processes.values()) {
      if (this.machineOf(process.id) !== machine) continue;
      process.child = false;
      process.cutJob();
      if (!process.alive) continue;
      process.alive = false;
      process.writing = false;
      this.ledger.note({ kind: 'ended', activation: process.id, asked: false });
    }
    if (machine === 'local') this.time.reboot();
    else this.#reboots.set(machine, (this.#reboots.get(machine) ?? 0) + 1);
  }

  /** The activation that all rows in this location name; `null` if they name none or disagree. */
  namedIn(target: string, place: 'rows' | 'file'): { activation: string; epoch: number } | null {
    const rows = [...this.stateOf(target)[place].values()];
    const first = rows[0];
    if (first === undefined || first.activation === null) return null;
    const { activation, epoch } = first;
    return rows.every((row) => row.activation === activation && row.epoch === epoch) ? { activation, epoch } : null;
  }

  /** The activation that the target's lease names, in whichever location has the newer epoch. */
  named(target: string): { activation: string; epoch: number } | null {
    const [rows, file] = [this.namedIn(target, 'rows'), this.namedIn(target, 'file')];
    const state = this.stateOf(target);
    const all = [...state.rows.values(), ...state.file.values()];
    // After a revocation the lease names no activation, even if an older row in the other location still does.
    const latest = Math.max(rows?.epoch ?? 0, file?.epoch ?? 0);
    if (all.some(({ activation, epoch }) => activation === null && epoch > latest)) return null;
    return (file?.epoch ?? 0) > (rows?.epoch ?? 0) ? file : rows;
  }
}

/** No-op listeners, for the time between one engine's death and the next one's start. */
export const silent = (): World['listeners'] => ({
  died: () => undefined,
  companionEnded: () => undefined,
  correlated: () => undefined,
  said: () => undefined,
  firstWrite: () => undefined,
  closed: () => undefined,
  link: () => undefined,
});
