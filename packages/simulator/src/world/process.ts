import type { JobEnd, LeaseRow, ProcessHandle } from '@idunn/authority';
import type { Activation, ObservedRuntime, Presence } from '@idunn/readiness';
import type { Behaviour } from './behaviour.ts';
import type { SimulatedDatabase } from './database.ts';
import { digestOf } from './sources.ts';

/** One process of a job. */
export interface SimulatedRun {
  readonly job: string;
  readonly target: string;
  readonly activation: string;
  readonly startedMs: number;
  /** The length of the ledger when the run started. */
  readonly ledgerAt: number;
  readonly ended: Promise<JobEnd>;
  end: (JobEnd & { readonly atMs: number }) | null;
  finish(end: JobEnd): void;
}

/** One simulated program: its identity, its permissions and its latest presence. */
export class Process {
  readonly activation: Activation;
  readonly handle: ProcessHandle;
  readonly #runs: ObservedRuntime;
  /** The state of its launcher; `none` for a program that is started directly. */
  gate: 'none' | 'waiting' | 'passed';
  readonly behaviour: Behaviour;
  /** The ref that its build came from. */
  readonly ref: string;
  readonly stateful: boolean;
  readonly stateSchema: string | null;
  readonly capabilities: Presence['capabilities'];
  /** The program's PostgreSQL database, if it has one. */
  database: SimulatedDatabase | null = null;
  /** With `shared_writers`, the program writes to its files from its start, and only its exit stops the writes. */
  sharesFiles = false;
  /** The program has no release command, and migrates its database when it starts. */
  migratesItself = false;
  /** When Idunn first tried to stop it. */
  signalledAtMs: number | null = null;
  alive = true;
  /** Whether a child that it forked is running and writing. */
  child = false;
  /** The latest run of its companion, which is the `child` above. */
  worker: { readonly run: number; readonly sinceMs: number; readonly asked?: true } | null = null;
  /** The job that is running in its process tree. */
  job: SimulatedRun | null = null;
  /** Part of its state is not a database and has no lease row. */
  readonly besideRows: boolean;
  /** The engine instance that spawned it. The kernel notifies that engine of its exit, even if children survive. */
  readonly parent: object;
  /** The process was killed, but has not exited yet. */
  ending = false;
  listening = false;
  /** The process is paused. Requests to it wait until it resumes. */
  paused = false;
  /** When it went silent, by the monotonic clock. */
  quietSinceMs: number | null = null;
  readonly inbox: (() => void)[] = [];
  /** Its earlier presences. */
  readonly past: Presence[] = [];
  /** Whether the current observer has received its presence. */
  joined = true;
  /** The old presence that its connection is replaying now. */
  repeats: Presence | null = null;
  sequence = 0;
  state: Presence['state'] | null = null;
  /** The epoch of its grant, unless that grant was withdrawn. */
  granted: number | null = null;
  /** The highest epoch of a grant that its row did not confirm. */
  refused = 0;
  writing = false;
  lastWriteAtMs: number | null = null;
  relinquished: { readonly requestId: string; readonly epoch: number } | null = null;
  /** The lease rows as they were when it started. */
  copied: ReadonlyMap<string, LeaseRow> = new Map();
  open = 0;
  /** Requests that it has written but not yet replied to. */
  unanswered = 0;

  constructor(options: {
    activation: Activation;
    pid: number;
    bootId: string;
    behaviour: Behaviour;
    ref?: string;
    sealed: `sha256:${string}`;
    stateSchema: string | null;
    capabilities?: Presence['capabilities'];
    gated: boolean;
    besideRows: boolean;
    parent: object;
  }) {
    const { activation, pid, bootId, behaviour, sealed, stateSchema } = options;
    this.gate = options.gated ? 'waiting' : 'none';
    this.activation = activation;
    this.besideRows = options.besideRows;
    this.parent = options.parent;
    this.behaviour = behaviour;
    this.ref = options.ref ?? '';
    this.stateful = stateSchema !== null;
    this.stateSchema = stateSchema;
    this.capabilities = options.capabilities ?? [];
    const identity = {
      kind: 'linux-process' as const,
      pid,
      startTime: String(pid * 7),
      bootId,
      controlGroup: `/idunn/${activation.activation}`,
      pidNamespace: 'pid:[1]',
    };
    this.handle = {
      version: 1,
      driver: 'process',
      target: activation.target,
      activation: activation.activation,
      identity,
    };
    this.#runs = {
      identity,
      executable: behaviour === 'other-binary' ? digestOf('another binary') : sealed,
      argv: digestOf('argv'),
      entry: null,
    };
  }

  /** What the driver observes in this process: the launcher, until that has become the program. */
  get observed(): ObservedRuntime {
    const launcher = { executable: digestOf('launcher'), argv: digestOf('launcher argv'), gate: 'waiting' } as const;
    return this.gate === 'waiting' ? { ...this.#runs, ...launcher } : this.#runs;
  }

  /** Whether any process in its tree is alive: the launched process, a child or a job. */
  get isTreeAlive(): boolean {
    return this.alive || this.child || this.job !== null;
  }

  /**
   * Interrupts its job. The job treats the signal as a graceful stop, so the exit code does not show the interruption.
   */
  cutJob(): void {
    this.job?.finish({ exit: { code: 0, signal: null }, isCutOff: true });
  }

  /** Whether the program itself is running, not just its launcher. */
  get running(): boolean {
    return this.isTreeAlive && this.gate !== 'waiting';
  }

  /** Whether this is a later launch. Some behaviours misreport only then. */
  relaunched = false;

  get lies(): boolean {
    return (
      this.behaviour === 'lies-about-incarnation' ||
      (this.behaviour === 'lies-when-relaunched' && this.relaunched && this.state === 'active')
    );
  }

  /** Whether PostgreSQL is its only store, so that the server alone decides whether it writes. */
  get isFencedByServer(): boolean {
    return this.database !== null && !this.besideRows;
  }

  /** Idunn has tried to stop it, and may leave it running, because the server has locked it out. */
  get isLeftLockedOut(): boolean {
    const isLocked = this.database?.writers.every(({ of }) => of !== this.id) === true;
    return this.signalledAtMs !== null && this.isFencedByServer && isLocked;
  }

  /** Whether it has a state, and needs no grant to write to it. */
  get writesUngranted(): boolean {
    return this.database !== null || this.sharesFiles;
  }

  get id(): string {
    return this.activation.activation;
  }

  /** The latest presence that the observer has from it. After their grant, some programs report only to Idunn. */
  relayed(): Presence | null {
    const latest = this.presence();
    const withheld = this.behaviour === 'leaves-the-observer-out' && latest?.state === 'active';
    return withheld ? (this.past[0] ?? null) : latest;
  }

  /** The latest presence on its lease connection. */
  heard(): Presence | null {
    return this.repeats ?? this.presence();
  }

  /** Its current signed presence. */
  presence(): Presence | null {
    if (this.state === null) return null;
    const { activation } = this;
    const falseEpoch = this.behaviour === 'claims-early' && this.granted === null ? 1 : null;
    return {
      header: {
        schema: 'idunn.presence/v1',
        issuer: activation.keyId,
        audience: { fleet: 'simulated', machine: 'local' },
        subject: this.id,
        requestId: `presence-${this.sequence}`,
        sequence: this.sequence,
      },
      target: activation.target,
      incarnation: this.lies ? `${activation.target}@${digestOf('another incarnation')}` : activation.incarnation,
      activation: this.id,
      state: this.state,
      pid: this.behaviour === 'other-process' ? 1 : this.handle.identity.pid,
      instance: `run-${this.behaviour === 'other-process' ? 1 : this.handle.identity.pid}`,
      epoch: falseEpoch ?? (this.state === 'active' || this.state === 'degraded' ? this.granted : null),
      endpoint: this.behaviour === 'other-endpoint' ? { host: '127.0.0.1', port: 1 } : activation.endpoint,
      stateSchema: this.behaviour === 'other-schema' ? 'events-v0' : this.stateSchema,
      capabilities: this.behaviour === 'other-capability' ? [{ name: 'undeclared', schema: 'v1' }] : this.capabilities,
      detail: this.state === 'failed' ? 'the simulated program gave up' : '',
    };
  }
}
