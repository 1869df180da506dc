import { z } from 'zod';
import { backupTrial } from './backup.ts';
import { batchAnswer } from './batch.ts';
import { fault, incarnationKey, instant, refusal, rollout, waitNote } from './common.ts';
import { dependencyStatus } from './graph.ts';
import { jobStatus } from './job.ts';
import { waitingStatus } from './look.ts';
import { possibleLoss } from './loss.ts';
import { machineAnswer, targetMachine } from './machine.ts';
import { admitted, continuity, incarnation, pods, presenceState, replica } from './process-status.ts';
import { projectStatus } from './project-status.ts';
import { regionAnswer } from './region.ts';
import { staged } from './rollout.ts';
import { inMaintenance } from './route-settings.ts';
import { serviceForwarding, serviceMove } from './service-move.ts';
import { staticStatus } from './site.ts';
import { migrationAnswer } from './transaction.ts';
import { usageFigures } from './usage.ts';
import { deploymentWatch } from './watch.ts';

const transaction = z.object({
  id: z.string(),
  kind: z.string(),
  actor: z.exactOptional(z.string()),
  phase: z.string(),
  since: instant,
  waitingOn: waitNote.nullable(),
  migration: z.exactOptional(migrationAnswer),
});

/**
 * A one-word summary of a target, derived from its detailed status. It is never a guess: `unknown` is a separate value.
 */
export const targetHealth = z.enum([
  'never-run',
  'down',
  'asleep',
  'deploying',
  'waiting',
  'healthy',
  'degraded',
  'unhealthy',
  'unknown',
]);

const incident = z.object({
  code: z.string(),
  subject: z.string(),
  since: instant,
  detail: z.string(),
  remedy: z.string(),
});

const stop = z.object({ by: z.string(), reason: z.string(), since: instant, clearedBy: z.string() });

export const targetStatus = z.object({
  target: z.string(),
  health: targetHealth,
  /**
   * Set while most requests fail, the health check has failed for a minute, a worker keeps dying, or a Redis refuses
   * writes. Users then see the symptom's `health` instead of the target's.
   */
  symptom: z.exactOptional(z.object({ health: z.enum(['degraded', 'unhealthy']), detail: z.string() })),
  /** The target's health kind is `process`, so `healthy` means only that it runs. Users are told only that. */
  hasNoCheck: z.exactOptional(z.literal(true)),
  /** The usage in the last hour. Set only if the status was requested for this one target, and the target is up. */
  lastHour: z.exactOptional(usageFigures),
  /** The public ports that the machine's own firewall closes. Not set in the live view. */
  closedPorts: z.exactOptional(z.object({ ports: z.array(z.int()), detail: z.string(), remedy: z.string() })),
  /** The target's writes outside its stores, including failed ones. Set only in the status of a single target. */
  writes: z.exactOptional(z.array(z.object({ detail: z.string(), remedy: z.string() }))),
  /**
   * The URL for clients. Omitted while nothing is routed. The host is `0.0.0.0` or `[::]` if the route listens on every
   * address.
   */
  url: z.exactOptional(z.string()),
  /** The subject line of the commit that is serving, or that served last. Omitted if unknown. */
  commitSubject: z.exactOptional(z.string()),
  /** The source is an image: a revision is its digest, and `commitSubject` its name and tag. */
  isImage: z.exactOptional(z.literal(true)),
  /** The app to which this target belongs, as a server or a sibling service. */
  partOf: z.exactOptional(z.string()),
  /** Another app uses this part too, so a person's role for the part's own app does not cover the part. */
  isShared: z.exactOptional(z.literal(true)),
  /** Set only for a database server. `backedUpWith` is the service whose backups include the server's data. */
  server: z.exactOptional(z.object({ kind: z.string(), backedUpWith: z.string().nullable() })),
  /** The original service, if this target is a preview or a part of a preview. */
  previewOf: z.exactOptional(z.string()),
  stagingOf: z.exactOptional(z.string()),
  /** The environment that a staging promotes to. Without it, that is production. */
  promotesTo: z.exactOptional(z.string()),
  /** Set for a staging whose binding guards production. */
  guardsProduction: z.exactOptional(z.literal(true)),
  allowsPreviews: z.exactOptional(z.literal(true)),
  /** A Compose project whose files come from a plain folder or from the page. */
  hasNoRepository: z.exactOptional(z.literal(true)),
  /**
   * An app's parts. `server` is the part's kind if it is a server. `sharesSource` means that the part is built from the
   * app's own branch.
   */
  parts: z.exactOptional(
    z.array(
      z.object({
        target: z.string(),
        server: z.exactOptional(z.string()),
        /** This part is built from the same origin and ref as its app. */
        sharesSource: z.exactOptional(z.literal(true)),
      }),
    ),
  ),
  /** The machine or cluster that runs the target. Omitted for a target on the daemon's own machine. */
  machine: z.exactOptional(targetMachine),
  /** Set while the target's app moves to another machine of the fleet. */
  move: z.exactOptional(serviceMove),
  /** Set while a machine that the target has left forwards its requests. */
  forwarding: z.exactOptional(serviceForwarding),
  /** Set while `idunn adopt` is neither finished nor undone. `next` is the command to run next. */
  adoption: z.exactOptional(z.object({ unit: z.string(), phase: z.string(), next: z.string() })),
  desired: z.enum(['up', 'down']),
  /** For `--if-generation`. It changes whenever the desired state is written, and is 0 if there is none. */
  generation: z.exactOptional(z.int()),
  admitted,
  /** Set while `idunn down` keeps the target down. `revision` belongs to the release that served until then. */
  down: z.exactOptional(
    z.object({
      actor: z.string(),
      reason: z.exactOptional(z.string()),
      since: instant,
      revision: z.string().nullable(),
      /** The region, not an operator, stopped the target on this machine. */
      left: z.exactOptional(z.literal(true)),
      /** Nobody stopped the target. It has arrived from another member asleep, and a request wakes it. */
      asleep: z.exactOptional(z.literal(true)),
    }),
  ),
  /** Set while the target's route responds to every request with 503. */
  maintenance: z.exactOptional(inMaintenance),
  /** Which code the service's data belongs to. `null` means unknown. */
  data: z.exactOptional(
    z.object({
      /** The commit that a backup taken now would name. */
      revision: z.string().nullable(),
      /** The newest commit whose migrations the data has had. */
      migratedBy: z.string().nullable(),
      /** The commit to start, if the service is down and has not served since a restore. */
      startWith: z.exactOptional(z.string()),
      /** Set while the live commit runs on restored data that it has not been deployed on. */
      advice: z.exactOptional(z.object({ reason: z.string(), remedy: z.string() })),
    }),
  ),
  /** The last test restore of the newest backup. */
  backupTrial: z.exactOptional(backupTrial),
  /** What losing the machine would cost. Omitted for a service without data, for a preview, and in a region. */
  possibleLoss: z.exactOptional(possibleLoss),
  /** The watch of the latest deployment. Omitted for a static site. */
  watch: z.exactOptional(deploymentWatch),
  /** Set while a version waits for a look. */
  waiting: z.exactOptional(waitingStatus),
  /** Set if the binding has `compose.follow_tags`. */
  followedTags: z.exactOptional(
    z.object({
      /** The time of day, as in the binding. */
      at: z.string(),
      checkedAt: instant.nullable(),
      /** Why the last check failed. */
      failure: z.string().nullable(),
      /** The tags whose new images failed, were not tried, or were rolled back. */
      heldBack: z.array(z.string()),
    }),
  ),
  /** Set if the binding has `source.poll`. */
  poll: z.exactOptional(
    z.object({
      ref: z.string(),
      everyMs: z.number(),
      /** `paused`: the target is down or has never served. `busy`: a command is running on it. */
      state: z.enum(['starting', 'watching', 'paused', 'busy', 'failing']),
      /** The newest commit that the origin reported. */
      head: z.string().nullable(),
      checkedAt: instant.nullable(),
      /** Set if `head` was not deployed, because it differs from the commit `live` in no watched path. */
      skipped: z.exactOptional(z.object({ live: z.string(), changedFiles: z.int() })),
      /** Set while the state is `failing`. */
      refusal: z.exactOptional(refusal),
    }),
  ),
  /** Why the target's claim currently prevents it from starting on this machine. */
  away: z.exactOptional(refusal),
  incarnations: z.array(incarnation),
  /** Omitted if there is one replica and the binding asks for no more. `bound` is the count in the deployed binding. */
  replicas: z.exactOptional(z.object({ wanted: z.int(), bound: z.int(), each: z.array(replica) })),
  /** The admitted build's pods, for a target in a cluster. Omitted while the cluster is silent. */
  pods: z.exactOptional(pods),
  /** The containers of a Compose project. */
  project: z.exactOptional(projectStatus),
  /** Which activation may write to the target's data. It is `null` if the target has no state under a lease. */
  lease: z
    .object({ epoch: z.int(), activation: z.string().nullable(), state: z.enum(['held', 'revoked', 'none']) })
    .nullable(),
  /**
   * The target's PostgreSQL store. With `overlap`, two builds may write during a deployment. `hasFiles` means that the
   * target has other stores too, which rules out an overlap unless `files.sharedWriters` is set.
   */
  postgres: z.exactOptional(z.object({ database: z.string(), overlap: z.boolean(), hasFiles: z.boolean() })),
  /** Like `postgres`, for a MySQL store. Two builds never write to such a store at once. */
  mysql: z.exactOptional(z.object({ database: z.string(), overlap: z.boolean(), hasFiles: z.boolean() })),
  /**
   * The SQLite and file stores of an unmodified program. With `sharedWriters`, two builds may write to them during a
   * deployment. `canShare` says whether the plan would allow the operator to turn `sharedWriters` on. That answer
   * ignores a second Unix user, which also rules the setting out.
   */
  files: z.exactOptional(z.object({ sharedWriters: z.boolean(), canShare: z.boolean() })),
  /** How requests reach the target. It is `null` if the target has no route. */
  route: z
    .object({
      endpoint: z.string(),
      /** Rises with each change of the route's members or settings. */
      generation: z.exactOptional(z.int()),
      /** The path prefixes under which the router serves the target. Omitted if there are none. */
      prefixes: z.array(z.string()).optional(),
      members: z.array(z.object({ incarnation: incarnationKey, backend: z.string() })),
      /** Members that get no requests because their process is not listening. Omitted if there are none. */
      absent: z.array(z.object({ incarnation: incarnationKey, backend: z.string(), because: z.string() })).optional(),
      certificates: z.array(z.object({ file: z.string(), names: z.array(z.string()), expiresAt: instant.nullable() })),
    })
    .nullable(),
  /** The target's workload and route drivers, and what each can prove. Omitted if all are the built-in ones. */
  drivers: z.exactOptional(
    z.object({
      workload: z.object({ name: z.string(), provesAllProcessesGone: z.boolean() }),
      route: z
        .object({
          name: z.string(),
          holdsRequests: z.boolean(),
          countsOpenRequests: z.boolean(),
          identifiesMember: z.boolean(),
        })
        .nullable(),
      firewall: z.boolean(),
    }),
  ),
  /** The target's activations that the attendant reports on, each with its latest reading. */
  attended: z.array(
    z.object({
      activation: z.string(),
      state: presenceState.nullable(),
      /** The number of consecutive readings with the same result as the newest. */
      inARow: z.int(),
      reading: z
        .object({
          /** Whether the probe succeeded. */
          good: z.boolean(),
          said: z.string(),
          status: z.int().nullable(),
          body: z.string().nullable(),
          tookMs: z.number(),
          readAt: instant,
        })
        .nullable(),
    }),
  ),
  /** The dependencies of the admitted release, or else of a transaction's candidate. Omitted if there are none. */
  dependencies: z.exactOptional(z.array(dependencyStatus)),
  /**
   * The user that the admitted process runs as, and the isolation that this gives. Omitted if it is the daemon's own
   * user.
   */
  runsAs: z.exactOptional(z.object({ uid: z.int(), separation: z.enum(['user-per-target', 'user-per-workload']) })),
  /** The status of a static site. It is `null` for a service, and while a static release is down. */
  static: staticStatus.nullable(),
  /** The rollout strategy of the admitted release. */
  rollout: rollout.nullable(),
  /** Set while a deployment goes through the stages of its policy. */
  staged: z.exactOptional(staged),
  /** Who requested the desired state, and when. `ref` is `null` if the request used the binding's own ref. */
  asked: z.exactOptional(
    z
      .object({
        actor: z.string(),
        ref: z.string().nullable(),
        since: instant,
        rollback: z.exactOptional(z.literal(true)),
      })
      .nullable(),
  ),
  /** Set if the request in `asked` failed. */
  failed: z.exactOptional(z.object({ transaction: z.string(), at: instant, refusal })),
  transaction: transaction.nullable(),
  queued: z.array(z.object({ transaction: z.string(), actor: z.string(), since: instant })),
  continuity,
  /** The target's scheduled jobs. Omitted if there are none. */
  jobs: z.exactOptional(z.array(jobStatus)),
  freezes: z.array(stop),
  hold: stop.nullable(),
  incidents: z.array(incident),
});

export const status = z.object({
  schema: z.literal('idunn.status/v1'),
  fleet: z.string(),
  machine: z.string(),
  /** For `--if-state`. It is read before the other fields, so none of them is older. The live status omits it. */
  stateVersion: z.exactOptional(z.int()),
  /** The fleet's directory on the daemon's machine. */
  directory: z.string(),
  daemon: z.object({ version: z.string(), build: z.exactOptional(z.string()), pid: z.int(), startedAt: instant }),
  /**
   * How well leases and seals protect the least isolated target. `same-user`: against crashes and bugs, but not against
   * a hostile workload. `user-per-target`: against other targets' workloads, but not between a candidate and its own
   * incumbent. `user-per-workload`: against every workload.
   */
  separation: z.enum(['same-user', 'user-per-target', 'user-per-workload']),
  /** Errors in the fleet's files. The affected targets cannot be planned until the errors are fixed. */
  faults: z.array(fault),
  /** Open fleet-wide incidents. A target's incidents are listed under that target. */
  incidents: z.array(incident),
  targets: z.array(targetStatus),
  /** Scheduled or running batches. Omitted if there are none. */
  batches: z.exactOptional(z.array(batchAnswer)),
  /** Omitted on a machine that is not in a region. */
  region: z.exactOptional(regionAnswer),
  /** Set if fleet.toml names a ladder. */
  hasLadder: z.exactOptional(z.literal(true)),
  /** The machines that have an agent. Omitted if there are none. */
  machines: z.exactOptional(z.array(machineAnswer)),
});

export type IncarnationStatus = z.infer<typeof incarnation>;
export type TargetHealth = z.infer<typeof targetHealth>;
export type TargetStatus = z.infer<typeof targetStatus>;
export type Status = z.infer<typeof status>;
