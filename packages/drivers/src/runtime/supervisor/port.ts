import type { DriverHandle, WorkloadCapabilities, WorkloadPort } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import type { LaunchContract, WorkloadIdentity } from '@idunn/release';
import type { MemberProcess } from '@idunn/router';
import type { LogLimits } from '../activations/log-file.ts';
import type { Executing } from './executing.ts';
import type { Joining } from './joining.ts';
import type { StartRequest } from './start-request.ts';

export type { StartRequest };

/** What a supervisor remembers of a start, over a restart of the daemon too. */
export interface RecalledStart {
  /** Of the main process. */
  readonly status: 'running' | 'ended' | 'unknown';
  readonly logLimits: LogLimits;
}

/** What each workload driver writes: see docs/drivers.md. The picked methods reach the engine as they are. */
export interface Supervisor<Handle extends DriverHandle = DriverHandle>
  extends Pick<WorkloadPort<Handle>, 'find' | 'running' | 'observe' | 'stop' | 'watch' | 'subscribe' | 'lastExit'>,
    Pick<WorkloadPort<Handle>, 'disagreement' | 'launched' | 'isParentGone' | 'strayDatabases'>,
    Partial<ManagedStarts & GatedStarts<Handle> & SeparateUsers & LocalProcesses<Handle> & Joining & Executing> {
  readonly capabilities: WorkloadCapabilities;
  /** Runs while the activation is created, to do what would otherwise delay the start. */
  prepare?(activation: string): Promise<void>;
  /**
   * Starts the program once, ever (I1). A repeat answers the same handle, or `activation-spent` after the end.
   * A launch that fails is refused as `program-not-startable`. Never called after `forget`.
   */
  start(request: StartRequest): Promise<Outcome<Handle>>;
  /** Where output reaches the logs late: resolves when all so far is there. After `last` no more comes. */
  collectLogs?(activation: string, last: boolean): Promise<void>;
  /** Answers from local records, without waiting; `null` where no start is recorded. */
  recall(activation: string): RecalledStart | null;
  /** Deletes the record of a start. `found` is what `find` just answered, and must go on answering. */
  forget(activation: string, found: 'absent' | 'unknown'): Promise<void>;
  /** Ends watching. The programs run on. */
  close(): void;
}

/** Needed where `canGate` is declared. */
export interface GatedStarts<Handle> extends Pick<WorkloadPort, 'rehearse'> {
  /**
   * Lets the launcher of a gated start become its program: exactly this process, and only while the lease row names its
   * activation at this epoch. Answers once the program runs; safe to repeat.
   */
  openGate(handle: Handle, grant: { readonly epoch: number }): Promise<Outcome<'open'>>;
  /** Ends the rehearsals that a crashed daemon left. Answers, in words, what cannot be ended. */
  endRehearsals(): Promise<readonly string[]>;
}

/** Needed for plans that name a process manager. */
export interface ManagedStarts {
  /** Makes the managers forget what no activation owns any more, of one target or of all. */
  clearManagers(target: string | null): Promise<Outcome<'removed'>>;
}

/** Needed for bindings that give a program a user of its own. */
export interface SeparateUsers {
  /**
   * Opens its state to the user of an activation that the lease row names, and to nobody else; called before the grant
   * is delivered, safe to repeat. Nothing happens where the daemon's own user runs the program.
   */
  openState(activation: string): Promise<Outcome<'open'>>;
  /** Whom an activation runs as; `null`: the daemon's own user. */
  runsAs(activation: string): Promise<Separation | null>;
  /** The two users of a launch whose manager allocates them. They keep their numbers until they are released. */
  reserveUsers(target: string, launch: LaunchContract): Promise<Outcome<WorkloadIdentity>>;
  /** Throws if they stay. */
  releaseUsers(target: string, launch: LaunchContract): Promise<void>;
}

/** The user of an activation, and whether another one of its target may run as the same at the same time. */
export interface Separation {
  readonly uid: number;
  readonly separation: 'user-per-target' | 'user-per-workload';
}

/** Needed by the built-in router and channel, which check who owns a socket. */
export interface LocalProcesses<Handle extends DriverHandle> {
  /** The process that an activation's listener has to belong to. */
  processOf(activation: string): Promise<MemberProcess>;
  /** Ends processes that carry the activation's id but stand outside its tree: an activation is one launch (I1). */
  endOthers(handle: Handle): Promise<Readonly<Record<'ended' | 'left', readonly Handle['identity'][]>>>;
}
