import type { HealthContract, LaunchContract, RehearsalContract, StartKind, StateContract } from '@idunn/config';
import type { Digest, Evidence, Outcome, Question } from '@idunn/kernel';
import type { Activation, Expected, IncarnationKey, ObservedRuntime } from '@idunn/readiness';
import type { ReleaseProgress } from '@idunn/release';
import type { CompanionPort } from './companion-port.ts';
import type { DriverHandle, RunningLaunch, WorkloadHandle } from './handle.ts';
import type { PodPort } from './pod-port.ts';
import type { ConfinedReplay, ReplayedStart } from './replay-port.ts';

export type { RunningLaunch, WorkloadHandle };

export interface WorkloadCapabilities {
  /**
   * `stop` can confirm that no descendant is left. Without it, only single processes may be fenced by stopping them.
   */
  readonly provesAllProcessesGone: boolean;
  /** The driver can rehearse a program and hold it back until its grant. Without it, the engine refuses gated plans. */
  readonly canGate: boolean;
  /** The driver's programs may survive a reboot of the daemon's machine, so a reboot does not explain their exit. */
  readonly survivesReboot: boolean;
}

export interface MintRequest {
  readonly requestId: string;
  readonly activation: string;
  readonly incarnation: IncarnationKey;
  readonly expected: Expected;
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  readonly health: HealthContract;
  readonly start: StartKind;
  /** The activation is created in advance for a later restart, so its start reads the secrets again. */
  readonly ahead?: true;
  /** The service's own folder for the directories of its activations. */
  readonly runtimeRoot?: string;
  /** Ports already assigned to the fleet's live activations. */
  readonly takenPorts: readonly number[];
}

export interface LaunchRequest {
  readonly requestId: string;
  readonly target: string;
  readonly activation: Activation;
  readonly release: Digest;
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  /** `gated`: starts the launcher, which becomes the program when it receives the grant. */
  readonly start: StartKind;
  /** How many pods the set starts with. Only a driver with `scale` gets it. */
  readonly replicas?: number;
  /** How many pods must be ready before the first presence is reported. Defaults to all. */
  readonly leastReady?: number;
  /** A new build is deployed, so its one-off programs run too. Only set with the trait `keepsUnchanged`. */
  readonly runsOneOffs?: true;
  /** The deployment skips the one-off programs, because a later commit has migrated the data. */
  readonly isBehindData?: true;
  /** An operator has asked for this restart, so it tries again a slow repair of the data that has failed. */
  readonly retriesRepairs?: true;
}

/** What is to run next on a target whose state has the trait `keepsUnchanged`. */
export type NextLaunch = Pick<LaunchRequest, 'target' | 'release' | 'launch' | 'state'>;

/** A private run of a sealed release on a copy of the state, without route, lease and network. */
export interface RehearsalRequest {
  readonly requestId: string;
  readonly target: string;
  readonly release: Digest;
  readonly launch: LaunchContract;
  readonly state: StateContract;
  readonly health: HealthContract;
  readonly rehearsal: RehearsalContract;
  /** A directory whose stores are copied instead of the state's. */
  readonly copyOf?: string;
  /** A migrated copy on the same machine. The program runs on it, and the host makes no further copy. */
  readonly migrated?: {
    readonly path: string;
    readonly live: string;
    readonly overlays: readonly { readonly store: string; readonly masked: readonly string[] }[];
  };
  /** The copy of a PostgreSQL store. A rehearsal never gets a login of the live server (P5). */
  readonly database?: DatabaseAccess;
  /** Asks for `programMs` in the result. An older driver or agent does not give it. */
  readonly timed?: true;
  /** The requests to send once the program is healthy. */
  readonly replay?: ConfinedReplay;
}

/** How a rehearsal or a migration reaches its PostgreSQL database. It holds a password, so it enters no record. */
export interface DatabaseAccess {
  readonly url: string;
  /**
   * The Unix socket of a temporary server, in a directory that any user may enter. The runtime relays a loopback port
   * of the sandbox to it, and puts that address into the URL.
   */
  readonly socket?: string;
}

export type StopAnswer =
  /** Every process of the tree is confirmed gone. `proof` says how. */
  | { readonly kind: 'gone'; readonly proof: 'tree-empty' | 'single-process'; readonly forced: boolean }
  /** The named process is gone, but a descendant may still be running. */
  | { readonly kind: 'parent-gone' }
  | { readonly kind: 'unknown'; readonly because: string };

/** Either an exit code or the signal that killed the process. */
export type Exit = {
  readonly code: number | null;
  readonly signal: string | null;
};

export type WorkloadEvent = {
  readonly kind: 'died' | 'companion-ended' | 'pods-changed';
  readonly target: string;
  readonly activation: string;
};

/**
 * Starts, finds, observes and stops processes. Every call is safe to repeat, and verifies identities instead of
 * trusting the caller.
 */
export interface WorkloadPort<Handle extends DriverHandle = WorkloadHandle>
  extends Partial<CompanionPort>,
    Partial<PodPort<Handle>> {
  /** If omitted, the driver proves exits and supports gates, and no program survives a reboot. */
  readonly capabilities?: WorkloadCapabilities;
  /**
   * Creates the activation directory with keys, documents and secrets, and picks a port. A repeat returns the first
   * result.
   */
  mint(request: MintRequest): Promise<Outcome<Activation>>;
  /** Starts the program once per activation. A repeat finds and returns the earlier start. */
  start(request: LaunchRequest): Promise<Outcome<Handle>>;
  /**
   * Runs the program on a copy of its state until its probe passes, then stops it. The state itself is only read.
   * Cleans up before returning, including leftovers of a rehearsal that a crash interrupted. Refused as
   * `rehearsal-failed` with the last probe and log lines, or as `rehearsal-too-large` if the copy must exceed its
   * limit. Once `signal` is aborted, it stops as soon as it can and its result is ignored.
   */
  rehearse(request: RehearsalRequest, signal: AbortSignal, progress?: ReleaseProgress): Promise<Outcome<RehearsalPass>>;
  /**
   * A warning for each SQLite database of a running program that declares no state. Searches for at most a second.
   * `null` if the search has found none and did not finish (I10).
   */
  strayDatabases?(request: StraySearch, activation: string): Promise<readonly string[] | null>;
  /** For an activation of several programs, describes the failures that did not stop its start. */
  startWarnings?(activation: string): Promise<readonly string[]>;
  /**
   * Whether the secrets at their sources differ from those that the activation was given. Absent if that is unknown.
   * With a state in PostgreSQL, it also compares the program's URL.
   */
  secretsChanged?(activation: string, launch: LaunchContract, state?: StateContract): Promise<boolean>;
  /** `absent` only when no process of the activation can exist any more. A launch of another target is `unknown`. */
  find(target: string, activation: string): Promise<Evidence<Handle>>;
  /** True if the started process is confirmed to have exited, even when `find` cannot rule out a descendant. */
  isParentGone?(target: string, activation: string): Promise<boolean>;
  /**
   * Every launch of the target that may still have a running process. Uses the driver's own bookkeeping, not the
   * records. Includes launches whose state cannot be determined (I10).
   */
  running(target: string): Promise<Evidence<readonly RunningLaunch[]>>;
  /** The launches of all targets that the driver keeps, running or not, in one reading. */
  launched?(): Promise<Evidence<readonly { readonly target: string; readonly activation: string }[]>>;
  /** Checks the process's identity, then observes what it runs. `absent` if this exact process is gone. */
  observe(handle: Handle, release: Digest): Promise<Evidence<ObservedRuntime<Handle['identity']>>>;
  /** Like `observe`, but does not read what the process runs. The status of a whole fleet needs no more. */
  confirm?(handle: Handle, release: Digest): Promise<Evidence<Pick<ObservedRuntime<Handle['identity']>, 'identity'>>>;
  /**
   * How the process manager's view of a program differs from what Idunn started. `unknown` while the manager is
   * unreachable.
   */
  disagreement?(handle: Handle): Promise<Evidence<string>>;
  /**
   * Asks the process tree to exit, waits `graceMs`, kills it, and returns what was then observed. A process that is
   * unchanged in `next` keeps running, and belongs to no activation until the next activation starts.
   */
  stop(handle: Handle, graceMs: number, next?: NextLaunch): Promise<StopAnswer>;
  /**
   * Stops the target's processes that belong to no activation, except those that `next` has unchanged. They are left by
   * a `stop` with `next`, or by an activation that ended by itself. An activation at its gate is not affected.
   */
  stopKept?(target: string, graceMs: number, next?: NextLaunch): Promise<StopAnswer>;
  /**
   * Removes the stopped containers that a later start could have used again, unless one holds data. Call it after
   * `stopKept`, when no start on this machine is due.
   */
  removeStopped?(target: string): Promise<StopAnswer>;
  /** Removes the activation directory; the activation can never be used again. */
  retire(target: string, activation: string): Promise<void>;
  /** The last lines of the activation's log, or of a companion's. They never contain secrets. */
  logTail(target: string, activation: string, lines: number, process?: string): Promise<readonly string[]>;
  /** How the activation's process exited. `null` while it runs, or if another daemon started it. */
  lastExit(activation: string): Promise<Exit | null>;
  /** Whether the kernel has just killed the activation's process, which is gone, for lack of memory. */
  wasOutOfMemory?(activation: string): Promise<boolean>;
  /** Watches a process, which may be a re-adopted one. Emits one `died` event when it exits. */
  watch(handle: Handle): void;
  subscribe(listener: (event: WorkloadEvent) => void): void;
}

/**
 * A result with `warnings` is also a pass. It reports findings for the operator, such as a database outside the stores.
 * `programMs` runs from the program's start to its verdict, without the copy and the sandbox.
 */
export type RehearsalPass = 'passed' | (ReplayedStart & StartFindings);

/** `accept` has the consents for the databases that may be lost. */
type StraySearch = Pick<LaunchRequest, 'target' | 'release' | 'launch'> & {
  readonly accept?: readonly string[];
};

interface StartFindings extends UnsavedFindings {
  readonly warnings: readonly string[];
  /** The start has changed the schema of a SQLite database. Only set if `timed`, and without `migrated`. */
  readonly migratesAtStart?: true;
  /** Those of its changes on which the earlier version may fail. */
  readonly breaksOld?: readonly string[];
}

export interface UnsavedFindings {
  /** One question for each database that the program has written outside its stores. */
  readonly unsaved?: readonly Question[];
}
