import type { Digest } from '@idunn/kernel';
import type { IncarnationStatus, JobStatus, TargetStatus } from '@idunn/schemas';
import type { AddedByDaemon } from '@idunn/schemas/answer';
import type { PodSetReport } from '../ports/pod-port.ts';
import type { CompanionEnd } from '../records/continuity.ts';
import type { WaitNote } from './actor/wait-note.ts';
import type { RolloutView } from './rollout/rollouts-api.ts';
import type { EngineView } from './views/view.ts';

export type { WaitNote };

/** One target, as `idunn.status/v1` carries it. */
export interface TargetView
  extends EngineView<Omit<TargetStatus, AddedByDaemon | 'asked' | 'transaction' | 'staged' | 'pods'>> {
  // `asked` and `actor` are required here. The schema makes them optional, because an older daemon leaves them out.
  readonly asked: EngineView<Required<TargetStatus>['asked']>;
  readonly transaction: (EngineView<NonNullable<TargetStatus['transaction']>> & { readonly actor: string }) | null;
  readonly staged?: RolloutView;
  /** The pods of the admitted activation. Absent on a machine, and while they cannot be seen. */
  readonly pods?: PodSetReport;
}

export interface ServingReplica {
  readonly replica: number;
  readonly activation: string;
  /** Whether its newest presence is healthy. `null` while the replica is being replaced, or cannot be heard (I10). */
  readonly isWell: boolean | null;
  /** Set once its process was seen gone. `stalled`: no successor is expected soon. */
  readonly gone?: 'gone' | 'stalled';
  /** It has never run on this machine, so no route names it. */
  readonly hasArrivedAsleep?: true;
  /** How each of its companions last ended. */
  readonly ends: readonly (Omit<CompanionEnd, 'at'> & Partial<Pick<CompanionEnd, 'at'>>)[];
}

/** A target that is up. A static release has no replicas. */
export interface ServingTarget {
  readonly target: string;
  readonly plan: Digest;
  readonly replicas: readonly ServingReplica[];
}

export type IncarnationView = EngineView<IncarnationStatus>;
export type JobView = EngineView<JobStatus>;
export type Incident = TargetView['incidents'][number];
/** A freeze or hold that is engaged; `clearedBy` is the command that ends it. */
export type StopView = TargetView['freezes'][number];
export type ReplicaView = NonNullable<TargetView['replicas']>['each'][number];
export type CompanionView = NonNullable<NonNullable<TargetView['admitted']>['companions']>[number];
/** A static release that is up: its newest flip as recorded, and its link and route as observed. */
export type StaticView = NonNullable<TargetView['static']>;
