import { z } from 'zod';
import { cutSchema, migratedSchema } from './migration.ts';
import { arrivalSchema } from './move.ts';
import { type Deployable, deployableSchema, type Replica, replicaSchema } from './replica.ts';
import { ROLLOUT_LIMIT } from './rollout.ts';
import { scaleSchema } from './scale.ts';
import { flipSchema, type SiteFlip } from './site.ts';
import { digestSchema, epochSchema, momentSchema, nameSchema, requesterShape } from './words.ts';

/** Commands that may wait behind the one at work, per target. */
export const QUEUE_LIMIT = 16;
/** Places in the queue that only moves may take, so that a full queue keeps no service from leaving. */
export const MOVE_ROOM = 3;
/** Displaced processes that may still be leaving while the next deployment goes on. */
export const DRAINING_LIMIT = 4;
/** Releases remembered per target for retention; the binding's `retain` narrows it. */
export const RETAINED_LIMIT = 64;

export const admittedSchema = z.strictObject({
  ...replicaSchema.shape,
  transaction: nameSchema,
  admittedAt: momentSchema,
  /** When this very process was seen to be what lease and route name; a long run forgives earlier restarts. */
  runningSince: momentSchema,
});
export type Admitted = z.infer<typeof admittedSchema>;

/** Who took the target down, and the release that served until then. */
const downSchema = z.strictObject({
  last: deployableSchema.nullable(),
  ...requesterShape,
  at: momentSchema,
  /** The region stopped it, and no operator did. */
  left: z.exactOptional(z.literal(true)),
});

/** A release that was admitted, and so can be rolled back to. `transaction` admitted it last. */
const admissionSchema = z.strictObject({
  ...deployableSchema.shape,
  transaction: nameSchema,
  admittedAt: momentSchema,
  /** The schema that it writes; absent without state. */
  stateSchema: z.exactOptional(nameSchema),
});
export type Admission = z.infer<typeof admissionSchema>;

/** The state that a target has had. */
const knownStateSchema = z.strictObject({
  /** Of its marker; `null` where the driver keeps none. Absent if the state is known by its owner claim alone. */
  id: nameSchema.nullable().exactOptional(),
  /** A region delivered it under this stamp, while the service was down. */
  stamp: epochSchema.exactOptional(),
  /** Its owner claim has had at least this epoch. One with less lies in an earlier copy. */
  epoch: epochSchema.exactOptional(),
  /** Who gave up the state before it, with `--new-state`. */
  begun: z.exactOptional(z.strictObject({ transaction: nameSchema, ...requesterShape, at: momentSchema })),
});

/** The engine's own word about one target. What is desired is the catalogue's. */
export const targetSchema = z.strictObject({
  schema: z.literal('idunn.target/v1'),
  target: nameSchema,
  instance: nameSchema,
  /** Where it may have processes. */
  machine: nameSchema,
  admitted: admittedSchema.nullable(),
  /** Holds the lease though it was never admitted: a deployment that neither finished nor could return left it. */
  stranded: replicaSchema.nullable(),
  /** Present from `idunn down` until a replica is on duty again. */
  down: downSchema.exactOptional(),
  /** A deployment from its handover intent on, or a restart from its begin; one compare-and-swap takes the target. */
  takenBy: nameSchema.nullable(),
  /** The restart that continuity has under way, until nothing is left of it or its process is admitted. */
  restart: nameSchema.nullable(),
  /** A deployment that is ready to take the target from a restart: one that cannot prove its route gives way. */
  awaitedBy: nameSchema.nullable(),
  /** The newest leave or arrival, while it is in the queue. */
  move: nameSchema.exactOptional(),
  arrival: arrivalSchema.exactOptional(),
  /** When a restore last ended that had stopped every process. */
  restoredAt: momentSchema.exactOptional(),
  /** Absent before the first admission with a state, and in older records. */
  state: knownStateSchema.exactOptional(),
  cut: cutSchema.exactOptional(),
  migrated: migratedSchema.exactOptional(),
  /** Absent until the target has had more than one replica. */
  scale: scaleSchema.exactOptional(),
  /** The transactions whose rollouts are kept, the newest first. Absent until the target has had one. */
  rollouts: z.exactOptional(z.array(nameSchema).max(ROLLOUT_LIMIT).readonly()),
  /** Why Idunn aborted the newest rollout in its stages. It keeps an incident open until the next command begins. */
  abortedRollout: z.exactOptional(z.string()),
  /** Waits that the binding set to their default's value when a deployment last read it. Absent until it had any. */
  explicitWaits: z.exactOptional(z.array(nameSchema).max(8).readonly()),
  /** A restart was refused because the release's files had changed. It counts while this activation is on duty. */
  altered: z.strictObject({ activation: nameSchema, detail: z.string() }).exactOptional(),
  /** What an automatic restart did with added files. It keeps an incident open until the next command begins. */
  addedFiles: z.exactOptional(z.string()),
  /** The highest epoch that any intent of this target named. */
  highestEpoch: epochSchema,
  /** Oldest first; the first one is at work. */
  queue: z
    .array(nameSchema)
    .max(QUEUE_LIMIT + 1 + MOVE_ROOM)
    .readonly(),
  draining: z
    .array(nameSchema)
    .max(DRAINING_LIMIT + 1)
    .readonly(),
  /** Of a static release: the last flip to each directory that is kept, the newest first. */
  flips: z.exactOptional(z.array(flipSchema).max(RETAINED_LIMIT).readonly()),
  /** Releases kept beside the admissions, the latest candidate's first. */
  retained: z.array(digestSchema).max(RETAINED_LIMIT).readonly(),
  /** The latest first, each release once. Absent in older records, and before the first admission. */
  admissions: z.exactOptional(z.array(admissionSchema).max(RETAINED_LIMIT).readonly()),
});
export type TargetRecord = z.infer<typeof targetSchema>;

/** What people ask of a target. */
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

/** The replica that continuity keeps alive: a stranded lease holder, else the admitted one. */
export const onDuty = ({ stranded, admitted }: TargetRecord): Replica | null => stranded ?? admitted;

/** The release on duty, or the one that was on duty when the target was taken down. */
export const lastServed = (target: TargetRecord): Deployable | null => onDuty(target) ?? target.down?.last ?? null;

/** The flips of a static release, the newest first; none once the target has served as a service since. */
export const flipsOf = (target: TargetRecord): readonly SiteFlip[] =>
  lastServed(target) === null ? (target.flips ?? []) : [];

/** The newest flip of a static release that is not down. */
export const servedSite = (target: TargetRecord): SiteFlip | null =>
  target.down === undefined ? (flipsOf(target)[0] ?? null) : null;

/** The admitted process is the one that a restore of this boot has stopped. */
export const isStoppedByRestore = ({ admitted, restoredAt }: TargetRecord): boolean =>
  admitted !== null &&
  admitted.runningSince.bootId === restoredAt?.bootId &&
  admitted.runningSince.monotonicMs < restoredAt.monotonicMs;
