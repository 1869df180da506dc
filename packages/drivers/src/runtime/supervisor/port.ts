import type { DriverHandle, WorkloadCapabilities, WorkloadPort } from '@idunn/authority';
import type { LaunchContract, WorkloadIdentity } from '@idunn/config';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { MemberProcess } from '@idunn/router';
import type { LogLimits } from '../activations/log-file.ts';
import type { Executing } from './executing.ts';
import type { Joining } from './joining.ts';
import type { StartRequest } from './start-request.ts';

export type { StartRequest };

/** A supervisor's record of a start. It survives a daemon restart. */
export interface RecalledStart {
  /** The status of the main process. */
  readonly status: 'running' | 'ended' | 'unknown';
  readonly logLimits: LogLimits;
}

/**
 * The interface that each workload driver implements; see docs/contributing/drivers.md. The picked methods are passed
 * to the engine unchanged.
 */
export interface Supervisor<Handle extends DriverHandle = DriverHandle>
  extends Pick<WorkloadPort<Handle>, 'find' | 'running' | 'observe' | 'stop' | 'watch' | 'subscribe' | 'lastExit'>,
    Pick<WorkloadPort<Handle>, 'confirm' | 'disagreement' | 'launched' | 'isParentGone' | 'strayDatabases'>,
    Pick<WorkloadPort<Handle>, 'wasOutOfMemory'>,
    Partial<ManagedStarts & GatedStarts<Handle> & SeparateUsers & LocalProcesses<Handle> & Joining & Executing> {
  readonly capabilities: WorkloadCapabilities;
  /** Runs while the activation is created, to do what would otherwise delay the start. */
  prepare?(activation: string): Promise<void>;
  /**
   * Starts the program at most once (I1). A repeat returns the same handle, or `activation-spent` after the exit. A
   * failed launch is refused as `program-not-startable`. Never called after `forget`.
   */
  start(request: StartRequest): Promise<Outcome<Handle>>;
  /** For output that reaches the logs late: resolves when the output so far is there. `last` also ends the copying. */
  collectLogs?(activation: string, last: boolean): Promise<void>;
  /** Reads local records synchronously; `null` if no start is recorded. */
  recall(activation: string): RecalledStart | null;
  /** Runs instead of `find` before an activation's secrets are deleted. If it answers `seen`, the secrets stay. */
  beginRetirement?(target: string, activation: string): Promise<Evidence<Handle>>;
  /** Deletes the record of a start. `found` is the latest result of `find`, which must not change afterwards. */
  forget(activation: string, found: 'absent' | 'unknown'): Promise<void>;
  /** Stops watching. The programs keep running. */
  close(): void;
}

/** Required if the driver declares `canGate`. */
export interface GatedStarts<Handle> extends Pick<WorkloadPort, 'rehearse'> {
  /**
   * Lets exactly this launcher exec its program, if the lease row names its activation at this epoch. Returns once the
   * program runs. Safe to repeat.
   */
  openGate(handle: Handle, grant: { readonly epoch: number }): Promise<Outcome<'open'>>;
  /** Cleans up the rehearsals that a crashed daemon left. Returns the reasons for any that remain. */
  endRehearsals(): Promise<readonly string[]>;
}

/** Needed for plans that name a process manager. */
export interface ManagedStarts {
  /** Removes from the managers whatever no activation owns any more, for one target or all. */
  clearManagers(target: string | null): Promise<Outcome<'removed'>>;
}

/** Needed for bindings that give a program a user of its own. */
export interface SeparateUsers {
  /**
   * Gives an activation's user sole access to the state, if the lease row names it. Called before the grant is
   * delivered; safe to repeat. Does nothing if the program runs as the daemon's user.
   */
  openState(activation: string): Promise<Outcome<'open'>>;
  /** The user that an activation runs as; `null` for the daemon's own. */
  runsAs(activation: string): Promise<Separation | null>;
  /** Reserves the two users of a launch whose manager allocates them. Their ids stay fixed until released. */
  reserveUsers(target: string, launch: LaunchContract, release: Digest): Promise<Outcome<WorkloadIdentity | undefined>>;
  /** Throws if the users cannot be released. */
  releaseUsers(target: string, launch: LaunchContract): Promise<void>;
}

/** An activation's user, and whether another activation of its target may use it concurrently. */
export interface Separation {
  readonly uid: number;
  readonly separation: 'user-per-target' | 'user-per-workload';
}

/** Needed by the built-in router and channel, which check who owns a socket. */
export interface LocalProcesses<Handle extends DriverHandle> {
  /** The process that an activation's listener has to belong to. */
  processOf(activation: string): Promise<MemberProcess>;
  /**
   * Kills processes that have the activation's id but are outside its tree, because an activation is one launch (I1).
   */
  endOthers(handle: Handle): Promise<Readonly<Record<'ended' | 'left', readonly Handle['identity'][]>>>;
}
