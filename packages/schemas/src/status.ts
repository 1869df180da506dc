import { z } from 'zod';
import { batchAnswer } from './batch.ts';
import { fault, incarnationKey, instant, refusal, rollout, waitNote } from './common.ts';
import { dependencyStatus } from './graph.ts';
import { jobStatus } from './job.ts';
import { machineAnswer, targetMachine } from './machine.ts';
import { regionAnswer } from './region.ts';
import { staged } from './rollout.ts';
import { inMaintenance } from './route-settings.ts';
import { staticStatus } from './site.ts';
import { migrationAnswer } from './transaction.ts';

export const presenceState = z.enum(['warming', 'active', 'degraded', 'failed']);

const incarnation = z.object({
  incarnation: incarnationKey,
  role: z.enum(['admitted', 'candidate', 'draining']),
  /** Where the target has several. */
  replica: z.exactOptional(z.int()),
  expected: z.object({ release: z.string(), build: z.string(), revision: z.string() }),
  activation: z.string().nullable(),
  present: z
    .object({
      state: presenceState,
      sequence: z.int(),
      observedAt: instant,
      /** False when the presence is older than its contract allows; it then counts for nothing. */
      fresh: z.boolean(),
    })
    .nullable(),
  ready: z.object({ receipt: z.string(), observedAt: instant }).nullable(),
  disagreements: z.array(z.object({ code: z.string(), detail: z.string() })),
});

const transaction = z.object({
  id: z.string(),
  kind: z.string(),
  actor: z.exactOptional(z.string()),
  phase: z.string(),
  since: instant,
  waitingOn: waitNote.nullable(),
  migration: z.exactOptional(migrationAnswer),
});

/** One word for a target, derived from everything below it. Never a guess: `unknown` is a word of its own. */
export const targetHealth = z.enum([
  'never-run',
  'down',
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

const admitted = z
  .object({
    incarnation: incarnationKey,
    release: z.string(),
    build: z.string(),
    revision: z.string(),
    activation: z.string(),
    processes: z.array(z.object({ pid: z.int() })),
    /** The recipe's further processes. `detail` says how one ended, or why it cannot be seen. */
    companions: z.exactOptional(
      z.array(
        z.object({
          name: z.string(),
          state: z.enum(['starting', 'running', 'ended', 'unknown']),
          pid: z.int().nullable(),
          restarts: z.int(),
          detail: z.string().nullable(),
        }),
      ),
    ),
    admittedAt: instant,
  })
  .nullable();

const continuity = z.object({ streak: z.int(), nextAttemptAt: instant.nullable(), lastFailure: refusal.optional() });

const replica = z.object({
  replica: z.int(),
  /** `serving`: seen Ready and in the route. `unproven`: admitted, but not seen so. `missing`: not admitted. */
  state: z.enum(['serving', 'unproven', 'missing']),
  admitted,
  /** Of the transaction that is at work on it. */
  phase: z.string().nullable(),
  continuity,
});

export const targetStatus = z.object({
  target: z.string(),
  health: targetHealth,
  /** Where clients reach it; left out while nothing is routed. Its host is `0.0.0.0` or `[::]` for every address. */
  url: z.exactOptional(z.string()),
  /** The first line of the message of the commit that serves, or served last; left out where it is not known. */
  commitSubject: z.exactOptional(z.string()),
  /** Left out for a target of the daemon's own machine. */
  machine: z.exactOptional(targetMachine),
  /** While `idunn adopt` is neither finished nor taken back. `next` names the command to type. */
  adoption: z.exactOptional(z.object({ unit: z.string(), phase: z.string(), next: z.string() })),
  desired: z.enum(['up', 'down']),
  /** For `--if-generation`. It changes when what is desired is written; 0: nothing is. */
  generation: z.exactOptional(z.int()),
  admitted,
  /** Present while `idunn down` keeps it down. `revision`: of the release that served until then. */
  down: z.exactOptional(
    z.object({
      actor: z.string(),
      reason: z.exactOptional(z.string()),
      since: instant,
      revision: z.string().nullable(),
      /** The region stopped it on this machine, and no operator did. */
      left: z.exactOptional(z.literal(true)),
    }),
  ),
  /** Present while its route answers every request with 503. */
  maintenance: z.exactOptional(inMaintenance),
  /** Present where the binding has `source.poll`. */
  poll: z.exactOptional(
    z.object({
      ref: z.string(),
      everyMs: z.number(),
      /** `paused`: the target is down, or has never served. `busy`: a command is at work on it. */
      state: z.enum(['starting', 'watching', 'paused', 'busy', 'failing']),
      /** The newest commit that the origin named. */
      head: z.string().nullable(),
      checkedAt: instant.nullable(),
      /** While it is `failing`. */
      refusal: z.exactOptional(refusal),
    }),
  ),
  /** Why its claim lets nothing of it start on this machine now. */
  away: z.exactOptional(refusal),
  incarnations: z.array(incarnation),
  /** Left out where there is one, and the binding asks for no more. `bound`: what the deployed binding asks for. */
  replicas: z.exactOptional(z.object({ wanted: z.int(), bound: z.int(), each: z.array(replica) })),
  /** `null` where the target has no state under a lease. */
  lease: z
    .object({ epoch: z.int(), activation: z.string().nullable(), state: z.enum(['held', 'revoked', 'none']) })
    .nullable(),
  /** `null` where the target has no route. */
  route: z
    .object({
      endpoint: z.string(),
      /** The path prefixes that the router serves it under; left out when there are none. */
      prefixes: z.array(z.string()).optional(),
      members: z.array(z.object({ incarnation: incarnationKey, backend: z.string() })),
      /** Members that get no requests, because their process does not listen; left out when there are none. */
      absent: z.array(z.object({ incarnation: incarnationKey, backend: z.string(), because: z.string() })).optional(),
      certificates: z.array(z.object({ file: z.string(), names: z.array(z.string()), expiresAt: instant.nullable() })),
    })
    .nullable(),
  /** Who runs and carries it, and what each can prove; left out where all are the built-in ones. */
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
  /** Its activations that the attendant speaks for, each with what was read last. */
  attended: z.array(
    z.object({
      activation: z.string(),
      state: presenceState.nullable(),
      /** Readings of the newest kind in a row. */
      inARow: z.int(),
      reading: z
        .object({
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
  /** Of what is admitted, or else of what a transaction brings; left out where there are none. */
  dependencies: z.exactOptional(z.array(dependencyStatus)),
  /** The user of the admitted process and how far that separates it; left out where it is the daemon's own. */
  runsAs: z.exactOptional(z.object({ uid: z.int(), separation: z.enum(['user-per-target', 'user-per-workload']) })),
  /** `null` for a service, and while a static release is down. */
  static: staticStatus.nullable(),
  /** Of what is admitted. */
  rollout: rollout.nullable(),
  /** While a deployment goes through the stages of its policy. */
  staged: z.exactOptional(staged),
  /** Who asked for what is desired, and when; `ref` is `null` where the binding's own was meant. */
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
  transaction: transaction.nullable(),
  queued: z.array(z.object({ transaction: z.string(), actor: z.string(), since: instant })),
  continuity,
  /** Left out where there are none. */
  jobs: z.exactOptional(z.array(jobStatus)),
  freezes: z.array(stop),
  hold: stop.nullable(),
  incidents: z.array(incident),
});

export const status = z.object({
  schema: z.literal('idunn.status/v1'),
  fleet: z.string(),
  machine: z.string(),
  /** For `--if-state`. It is read before the rest, so nothing that is shown is older. Not in the live status. */
  stateVersion: z.exactOptional(z.int()),
  /** The fleet's directory on the daemon's machine. */
  directory: z.string(),
  daemon: z.object({ version: z.string(), build: z.exactOptional(z.string()), pid: z.int(), startedAt: instant }),
  /**
   * How far leases and seals protect the least isolated target. `same-user`: against crashes and bugs, not
   * against a hostile workload. `user-per-target`: against those of other targets, not between a candidate and its own
   * incumbent. `user-per-workload`: against every workload.
   */
  separation: z.enum(['same-user', 'user-per-target', 'user-per-workload']),
  /** Mistakes in the fleet's files; what they are about cannot be planned until they are corrected. */
  faults: z.array(fault),
  /** Open incidents of the whole fleet; those of a target stand with it. */
  incidents: z.array(incident),
  targets: z.array(targetStatus),
  /** Those that are scheduled or running; left out where there are none. */
  batches: z.exactOptional(z.array(batchAnswer)),
  /** Left out on a machine that is in no region. */
  region: z.exactOptional(regionAnswer),
  /** Those with an agent; left out where there are none. */
  machines: z.exactOptional(z.array(machineAnswer)),
});

export type IncarnationStatus = z.infer<typeof incarnation>;
export type TargetHealth = z.infer<typeof targetHealth>;
export type TargetStatus = z.infer<typeof targetStatus>;
export type Status = z.infer<typeof status>;
