import { z } from 'zod';
import { digestSchema, epochSchema, momentSchema, nameSchema, requesterShape } from './fields.ts';
import { jobProgressSchema } from './jobs.ts';
import { beforeBreakSchema, cutSchema, migratedSchema } from './migration.ts';
import { arrivalSchema } from './move.ts';
import { type Deployable, deployableSchema, type Replica, replicaSchema } from './replica.ts';
import { ROLLOUT_LIMIT } from './rollout.ts';
import { scaleSchema } from './scale.ts';
import { flipSchema, type SiteFlip } from './site.ts';
import { waitingSchema } from './waiting.ts';

/** How many commands may wait behind the running one, per target. */
export const QUEUE_LIMIT = 16;
/** Queue entries reserved for moves, so that a full queue never keeps a service from leaving. */
export const MOVE_ROOM = 3;
/** How many displaced processes may still be draining while the next deployment proceeds. */
export const DRAINING_LIMIT = 4;
/** Releases remembered per target for retention; the binding's `retain` narrows it. */
export const RETAINED_LIMIT = 64;

export const admittedSchema = z.strictObject({
  ...replicaSchema.shape,
  transaction: nameSchema,
  admittedAt: momentSchema,
  /** When this process was confirmed to hold the lease and the route. A long run resets the restart back-off. */
  runningSince: momentSchema,
});
export type Admitted = z.infer<typeof admittedSchema>;

/** What the wake of a target needs that has arrived asleep. A sleep order names `id` in place of an activation. */
const sleepingArrivalSchema = z.strictObject({
  id: nameSchema,
  stamp: z.int().min(1),
  dataUntilMs: z.exactOptional(z.number()),
  jobs: jobProgressSchema,
});
export type SleepingArrival = z.infer<typeof sleepingArrivalSchema>;

/** Who took the target down, and the release that served until then. */
const downSchema = z.strictObject({
  last: deployableSchema.nullable(),
  ...requesterShape,
  at: momentSchema,
  /** The region stopped the target, not an operator. */
  left: z.exactOptional(z.literal(true)),
  /** Nobody stopped the target. `last` has arrived from another machine asleep, and starts at its wake. */
  asleep: sleepingArrivalSchema.exactOptional(),
});

/** A release that was admitted, and so can be rolled back to. `transaction` admitted it last. */
const admissionSchema = z.strictObject({
  ...deployableSchema.shape,
  transaction: nameSchema,
  admittedAt: momentSchema,
  /** The state schema that the release writes. Absent if it has no state. */
  stateSchema: z.exactOptional(nameSchema),
  /** The stamp of the claim under which it was admitted. Absent outside a region, and in older records. */
  stamp: epochSchema.exactOptional(),
  /** Another machine may have run the service since, with releases that this one has not seen. */
  beforeMove: z.exactOptional(z.literal(true)),
});
export type Admission = z.infer<typeof admissionSchema>;

/** The state that a target has had. */
const knownStateSchema = z.strictObject({
  /**
   * The id in its marker, or `null` if the driver keeps no marker. Absent if the state is known only by its owner
   * claim.
   */
  id: nameSchema.nullable().exactOptional(),
  /** A region delivered the state under this stamp, while the service was down. */
  stamp: epochSchema.exactOptional(),
  /** The state's owner claim has reached at least this epoch. A claim with a lower epoch belongs to an earlier copy. */
  epoch: epochSchema.exactOptional(),
  /** Who gave up the previous state with `--new-state`. */
  begun: z.exactOptional(z.strictObject({ transaction: nameSchema, ...requesterShape, at: momentSchema })),
});

/** The engine's own record of one target. The desired state is stored in the catalogue. */
export const targetSchema = z.strictObject({
  schema: z.literal('idunn.target/v1'),
  target: nameSchema,
  instance: nameSchema,
  /** The machine on which the target may have processes. */
  machine: nameSchema,
  admitted: admittedSchema.nullable(),
  /**
   * A replica that holds the lease but was never admitted. It is left by a deployment that could neither finish nor
   * roll back.
   */
  stranded: replicaSchema.nullable(),
  /** Set from `idunn down` until the target has a current replica again. */
  down: downSchema.exactOptional(),
  /**
   * The transaction that has locked the target: a deployment from its handover intent on, or a restart from its
   * beginning. One compare-and-swap sets it.
   */
  takenBy: nameSchema.nullable(),
  /** Continuity's current restart, until it is cleaned up or its process is admitted. */
  restart: nameSchema.nullable(),
  /**
   * A deployment that is ready to take the target from a restart. A restart that has not proven its route yields to it.
   */
  awaitedBy: nameSchema.nullable(),
  /** The newest transaction that moves the service from or to this machine, while it is queued. */
  move: nameSchema.exactOptional(),
  arrival: arrivalSchema.exactOptional(),
  /** The end time of the last restore that stopped every process. */
  restoredAt: momentSchema.exactOptional(),
  /** Absent before the first admission with a state, and in older records. */
  state: knownStateSchema.exactOptional(),
  cut: cutSchema.exactOptional(),
  migrated: migratedSchema.exactOptional(),
  beforeBreak: beforeBreakSchema.exactOptional(),
  /** Absent until the target has had more than one replica. */
  scale: scaleSchema.exactOptional(),
  /** The transactions whose rollouts are kept, the newest first. Absent until the target has had one. */
  rollouts: z.exactOptional(z.array(nameSchema).max(ROLLOUT_LIMIT).readonly()),
  /** Why Idunn aborted the newest rollout in its stages. It keeps an incident open until the next command begins. */
  abortedRollout: z.exactOptional(z.string()),
  /**
   * The waits that the binding explicitly set to their default value, as of the last deployment. Absent until there are
   * any.
   */
  explicitWaits: z.exactOptional(z.array(nameSchema).max(8).readonly()),
  /** A restart was refused because the release's files had changed. Valid while this activation is current. */
  altered: z.strictObject({ activation: nameSchema, detail: z.string() }).exactOptional(),
  /** What an automatic restart did with added files. It keeps an incident open until the next command begins. */
  addedFiles: z.exactOptional(z.string()),
  /** Absent unless a release waits for a look. */
  waiting: waitingSchema.exactOptional(),
  /** The highest epoch that any intent of this target named. */
  highestEpoch: epochSchema,
  /** Oldest first. The first one is running. */
  queue: z
    .array(nameSchema)
    .max(QUEUE_LIMIT + 1 + MOVE_ROOM)
    .readonly(),
  draining: z
    .array(nameSchema)
    .max(DRAINING_LIMIT + 1)
    .readonly(),
  /** For a static release: the last flip to each retained directory, newest first. */
  flips: z.exactOptional(z.array(flipSchema).max(RETAINED_LIMIT).readonly()),
  /** Releases retained in addition to the admissions. The latest candidate's comes first. */
  retained: z.array(digestSchema).max(RETAINED_LIMIT).readonly(),
  /** The latest first, each release once. Absent in older records, and before the first admission. */
  admissions: z.exactOptional(z.array(admissionSchema).max(RETAINED_LIMIT).readonly()),
});
export type TargetRecord = z.infer<typeof targetSchema>;

/** The state that operators requested for a target. */
export const desiredSchema = z.strictObject({
  schema: z.literal('idunn.desired/v1'),
  target: nameSchema,
  desired: z.enum(['up', 'down']),
  ref: nameSchema.nullable(),
  operation: nameSchema,
  ...requesterShape,
  at: momentSchema,
});
export type DesiredRecord = z.infer<typeof desiredSchema>;

/** The desired state that a command replaced, stored under the command's operation id. `null` if there was none. */
export const replacedDesiredSchema = z.strictObject({
  schema: z.literal('idunn.replaced-desired/v1'),
  target: nameSchema,
  replaced: desiredSchema.nullable(),
});

/** The current replica, which Idunn keeps running: a stranded lease holder, or else the admitted replica. */
export const onDuty = ({ stranded, admitted }: TargetRecord): Replica | null => stranded ?? admitted;

/** The current release, or the one that was current when the target was taken down. */
export const lastServed = (target: TargetRecord): Deployable | null => onDuty(target) ?? target.down?.last ?? null;

export const sleepingArrivalOf = (target: TargetRecord): SleepingArrival | null =>
  onDuty(target) === null && target.down?.left !== true ? (target.down?.asleep ?? null) : null;

/** The release of a service that is up: the current one, or the one that has arrived asleep. */
export const releaseUp = (target: TargetRecord): Deployable | null =>
  sleepingArrivalOf(target) === null ? onDuty(target) : lastServed(target);

/** Whether an operator or a move has stopped the target. */
export const isStopped = (target: TargetRecord): boolean =>
  target.down !== undefined && sleepingArrivalOf(target) === null;

/** The flips of a static release, newest first. Empty if the target has since served as a service. */
export const flipsOf = (target: TargetRecord): readonly SiteFlip[] =>
  lastServed(target) === null ? (target.flips ?? []) : [];

/** The newest flip of a static release that is not down. */
export const servedSite = (target: TargetRecord): SiteFlip | null =>
  target.down === undefined ? (flipsOf(target)[0] ?? null) : null;

/** The release of a service that is up, or of a static site that is served. */
export const liveRelease = (target: TargetRecord): Deployable | SiteFlip | null =>
  releaseUp(target) ?? servedSite(target);

/** True if a restore in this boot stopped the admitted process. */
export const isStoppedByRestore = ({ admitted, restoredAt }: TargetRecord): boolean =>
  admitted !== null &&
  admitted.runningSince.bootId === restoredAt?.bootId &&
  admitted.runningSince.monotonicMs < restoredAt.monotonicMs;
