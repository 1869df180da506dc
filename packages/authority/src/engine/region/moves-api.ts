import type { AnyPlan, SealedRelease, StateContract } from '@idunn/config';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { SleepingArrivalRequest } from '../../decisions/region/asleep.ts';
import type { LocalData } from '../../ports/home-port.ts';
import type { MovedVersion } from '../../records/data-version.ts';
import type { ArriveRequest } from '../../records/move.ts';
import type { Deployable } from '../../records/replica.ts';

export type { Deployable };

/** A release that is installed on this machine, and the plan that it was sealed under. */
export interface SealedPlan {
  readonly plan: AnyPlan;
  readonly release: SealedRelease;
}

/** A target's status according to this machine's records and the target's hold. */
export interface LocalStanding extends LocalData {
  readonly state: 'admitted' | 'stopped';
  /** The state that an operator requested. A leave does not change it. */
  readonly wanted: 'running' | 'down' | 'held' | 'removed';
  /** The current release, or else the last one. */
  readonly admitted: { readonly plan: Digest; readonly release: Digest } | null;
  /** True if an operator's command is in the target's queue. */
  readonly busy: boolean;
}

export interface RegionTrouble {
  /** A service or a machine. */
  readonly subject: string;
  /** A code of the catalogue. A code that is not an incident code is shown as `region-trouble`. */
  readonly code: string;
  readonly detail: string;
}

/** The engine's API for a region. A repeated call joins the operation in progress, or finds it complete. */
export interface MovesApi {
  read(target: string): Promise<Evidence<LocalStanding>>;
  /** Runs `seal` with release collection blocked, then records and retains the result. */
  prepare(target: string, seal: () => Promise<Outcome<SealedPlan>>): Promise<Outcome<Deployable>>;
  /** Makes a prepared release available for a rollback. Another machine ran that release before `live`. */
  retainPrevious(target: string, live: Digest, subject: Deployable): Promise<void>;
  /** Starts the helpers that an arrival needs, and has the proxy validate the route. No traffic is served yet. */
  stage(target: string, subject: Deployable): Promise<Outcome<'staged'>>;
  /** Records the data installed under `stamp` as the known state, with its version. An arrival does so by itself. */
  delivered(target: string, stamp: number, state: StateContract, version?: MovedVersion): Promise<Outcome<'recorded'>>;
  /** Resolves once the program is admitted or every process is gone. `startMs` is the time from launch to Ready. */
  arrive(target: string, request: Omit<ArriveRequest, 'kind'>): Promise<Outcome<{ readonly startMs: number }>>;
  /** Takes the target in without starting it. It then sleeps, and `arrive` wakes it. */
  arriveAsleep(target: string, request: SleepingArrivalRequest): Promise<Outcome<'recorded'>>;
  /** Resolves once no process of the target can write. */
  leave(target: string): Promise<Outcome<'left'>>;
  /** Cancels the command that waits for a freeze or in the stages of a rollout, if one still does. */
  cancelForDrain(target: string): Promise<Outcome<unknown>>;
  /** How many requests on the target's route were held or failed since the target left. */
  switchReport(target: string): Promise<Evidence<{ readonly held: number; readonly failed: number }>>;
  /** Calls `listener` when the result of `read` may have changed. */
  subscribe(listener: (target: string) => void): void;
}
