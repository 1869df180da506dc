import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Plan, SealedRelease, StateContract } from '@idunn/release';
import type { ArriveRequest } from '../../records/move.ts';
import type { Deployable } from '../../records/replica.ts';

export type { Deployable };

/** A release that is installed on this machine, and the plan that it was sealed under. */
export interface SealedPlan {
  readonly plan: Plan;
  readonly release: SealedRelease;
}

/** What this machine's records and its hold say of a target. */
export interface LocalStanding {
  readonly state: 'admitted' | 'stopped';
  /** What an operator did. A leave is none of it. */
  readonly wanted: 'running' | 'down' | 'held' | 'removed';
  /** What is on duty, or was last. */
  readonly admitted: { readonly plan: Digest; readonly release: Digest } | null;
  /** An operator's command is in its queue. */
  readonly busy: boolean;
}

export interface RegionTrouble {
  /** A service or a machine. */
  readonly subject: string;
  /** Of the catalogue. One that is no incident's own is shown as `region-trouble`. */
  readonly code: string;
  readonly detail: string;
}

/** What a region asks of the engine. A repeat of a call joins what is at work, or finds it done. */
export interface MovesApi {
  read(target: string): Promise<Evidence<LocalStanding>>;
  /** Runs `seal` while no release is collected, then records and retains what it answers. */
  prepare(target: string, seal: () => Promise<Outcome<SealedPlan>>): Promise<Outcome<Deployable>>;
  /** Starts the helpers that an arrival needs, and has the proxy validate its route. Nothing is served by it. */
  stage(target: string, subject: Deployable): Promise<Outcome<'staged'>>;
  /** The data that was installed under `stamp` becomes the known state. An arrival does that by itself. */
  delivered(target: string, stamp: number, state: StateContract): Promise<Outcome<'recorded'>>;
  /** Answers once the program is admitted, or every process is gone. `startMs`: from its launch to its Ready. */
  arrive(target: string, request: Omit<ArriveRequest, 'kind'>): Promise<Outcome<{ readonly startMs: number }>>;
  /** Answers once nothing of the target can write. */
  leave(target: string): Promise<Outcome<'left'>>;
  /** What the clients of its route met since it left. */
  switchReport(target: string): Promise<Evidence<{ readonly held: number; readonly failed: number }>>;
  /** Told when `read` may answer something else. */
  subscribe(listener: (target: string) => void): void;
}
