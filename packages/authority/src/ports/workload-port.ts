import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Activation, Expected, IncarnationKey, ObservedRuntime } from '@idunn/readiness';
import type { HealthContract, LaunchContract, RehearsalContract, StartKind, StateContract } from '@idunn/release';
import type { CompanionPort } from './companion-port.ts';
import type { DriverHandle, RunningLaunch, WorkloadHandle } from './handle.ts';

export type { RunningLaunch, WorkloadHandle };

export interface WorkloadCapabilities {
  /** `stop` can see that no descendant is left. Without it, only single processes may be fenced by their end. */
  readonly provesAllProcessesGone: boolean;
  /** It can rehearse a program and hold it back until its grant. Without it, the engine refuses gated plans. */
  readonly canGate: boolean;
  /** Its programs may outlive a reboot of the daemon's machine, so a reboot does not explain their end. */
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
  /** It is kept for a later restart, so its start reads the secrets again. */
  readonly ahead?: true;
  /** Ports already promised to living activations of the fleet. */
  readonly takenPorts: readonly number[];
}

export interface LaunchRequest {
  readonly requestId: string;
  readonly target: string;
  readonly activation: Activation;
  readonly release: Digest;
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  /** `gated`: the launcher is started; it becomes the program when the grant reaches it. */
  readonly start: StartKind;
}

/** A private run of a sealed release on a copy of the state, without route, lease and network. */
export interface RehearsalRequest {
  readonly requestId: string;
  readonly target: string;
  readonly release: Digest;
  readonly launch: LaunchContract;
  readonly state: StateContract;
  readonly health: HealthContract;
  readonly rehearsal: RehearsalContract;
  /** A directory whose stores are copied in place of the state's. */
  readonly copyOf?: string;
}

export type StopAnswer =
  /** Every process of the tree was seen gone; `proof` says how. */
  | { readonly kind: 'gone'; readonly proof: 'tree-empty' | 'single-process'; readonly forced: boolean }
  /** The named process is gone, but nothing proves that no descendant lives. */
  | { readonly kind: 'parent-gone' }
  | { readonly kind: 'unknown'; readonly because: string };

/** An exit code, or the signal that ended it; one of the two. */
export type Exit = {
  readonly code: number | null;
  readonly signal: string | null;
};

export type WorkloadEvent = {
  readonly kind: 'died' | 'companion-ended';
  readonly target: string;
  readonly activation: string;
};

/**
 * Starts, finds, observes and stops processes. Every call may be repeated; none takes the caller's word for an
 * identity.
 */
export interface WorkloadPort<Handle extends DriverHandle = WorkloadHandle> extends Partial<CompanionPort> {
  /** Left out: it proves ends and gates, and nothing survives a reboot. */
  readonly capabilities?: WorkloadCapabilities;
  /**
   * Makes the activation directory with keys, documents and secrets, and picks a port. A repeat returns the first
   * answer.
   */
  mint(request: MintRequest): Promise<Outcome<Activation>>;
  /** Starts the program once per activation: an earlier start is found and returned, never doubled. */
  start(request: LaunchRequest): Promise<Outcome<Handle>>;
  /**
   * Runs the program on a copy of its state until its probe reads well, then ends it. The state itself is only read.
   * Whatever was begun is gone when it answers, also what a rehearsal that a crash cut off has left. Refused as
   * `rehearsal-failed` with the last probe and log lines, as `rehearsal-too-large` when the copy would pass its limit.
   * Once `signal` is aborted its answer is not listened to any more, and it ends as soon as it can.
   */
  rehearse(request: RehearsalRequest, signal: AbortSignal): Promise<Outcome<RehearsalPass>>;
  /** A warning for each SQLite database of a running program that has no state. It looks for a second at most. */
  strayDatabases?(
    request: Pick<LaunchRequest, 'target' | 'release' | 'launch'>,
    activation: string,
  ): Promise<readonly string[]>;
  /** Whether their sources hold other secrets now than the activation was given; absent: nobody knows. */
  secretsChanged?(activation: string, launch: LaunchContract): Promise<boolean>;
  /** `absent` only when no process of the activation can exist any more. A launch of another target is `unknown`. */
  find(target: string, activation: string): Promise<Evidence<Handle>>;
  /** The started process was seen to have ended, where `find` cannot rule out a descendant. */
  isParentGone?(target: string, activation: string): Promise<boolean>;
  /**
   * Every launch of the target of which a process may still run, by what the driver itself keeps of its launches,
   * whatever any record knows. One that cannot be judged is among them (I10).
   */
  running(target: string): Promise<Evidence<readonly RunningLaunch[]>>;
  /** The launches of all targets that the driver keeps, running or not, in one reading. */
  launched?(): Promise<Evidence<readonly { readonly target: string; readonly activation: string }[]>>;
  /** Identity checked, then what runs; `absent` when this exact process is gone. */
  observe(handle: Handle, release: Digest): Promise<Evidence<ObservedRuntime<Handle['identity']>>>;
  /** How the manager of a program differs from what Idunn started; `unknown` while that manager is away. */
  disagreement?(handle: Handle): Promise<Evidence<string>>;
  /** Asks the tree to end, waits `graceMs`, kills it, and answers what was then seen. */
  stop(handle: Handle, graceMs: number): Promise<StopAnswer>;
  /** Removes the activation directory; the activation can never be used again. */
  retire(target: string, activation: string): Promise<void>;
  /** The last lines of the activation's log, or of a companion's, secrets never among them. */
  logTail(target: string, activation: string, lines: number, process?: string): Promise<readonly string[]>;
  /** How the activation's process ended; `null` while it lives, and where another daemon had started it. */
  lastExit(activation: string): Promise<Exit | null>;
  /** Watches a (perhaps re-adopted) process: one `died` event when it has ended. */
  watch(handle: Handle): void;
  subscribe(listener: (event: WorkloadEvent) => void): void;
}

/** With `warnings` it has passed too, and found what the operator should know, as a database outside the stores. */
export type RehearsalPass = 'passed' | { readonly warnings: readonly string[] };
