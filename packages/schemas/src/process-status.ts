import { z } from 'zod';
import { incarnationKey, instant, refusal } from './common.ts';
import { dependencyStatus } from './graph.ts';

// These parts of a target's status describe what runs: its incarnations, replicas and pods.

export const presenceState = z.enum(['warming', 'active', 'degraded', 'failed']);

export const incarnation = z.object({
  incarnation: incarnationKey,
  role: z.enum(['admitted', 'candidate', 'draining']),
  /** The replica's number, if the target has several. */
  replica: z.exactOptional(z.int()),
  expected: z.object({
    release: z.string(),
    build: z.string(),
    revision: z.string(),
    dependencies: z.exactOptional(z.array(dependencyStatus.omit({ address: true, ready: true, because: true }))),
  }),
  activation: z.string().nullable(),
  present: z
    .object({
      state: presenceState,
      sequence: z.int(),
      observedAt: instant,
      /** False if the presence is older than its contract allows. A stale presence is ignored. */
      fresh: z.boolean(),
    })
    .nullable(),
  ready: z.object({ receipt: z.string(), observedAt: instant }).nullable(),
  /**
   * The required providers that are not Ready. If there are any, this incarnation is not Ready, even with a receipt.
   */
  blockedBy: z.exactOptional(z.array(z.string())),
  disagreements: z.array(z.object({ code: z.string(), detail: z.string() })),
});

export const admitted = z
  .object({
    incarnation: incarnationKey,
    release: z.string(),
    build: z.string(),
    revision: z.string(),
    activation: z.string(),
    processes: z.array(z.object({ pid: z.int() })),
    /** On a host without pids, `processes` is empty, and this names what was seen running. */
    instance: z.exactOptional(z.string()),
    /** The recipe's additional processes. `detail` says how one exited, or why it cannot be observed. */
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
    /** Only for a Compose project. Its data and its backups name their code as `REVISION+MARK`. */
    imagesMark: z.exactOptional(z.string()),
    admittedAt: instant,
  })
  .nullable();

export const continuity = z.object({
  streak: z.int(),
  nextAttemptAt: instant.nullable(),
  lastFailure: refusal.optional(),
  outOfMemoryAt: instant.optional(),
});

export const replica = z.object({
  replica: z.int(),
  /**
   * `serving`: observed Ready and in the route. `unproven`: admitted, but not observed as serving. `missing`: not
   * admitted.
   */
  state: z.enum(['serving', 'unproven', 'missing']),
  admitted,
  /** The phase of the replica's running transaction. */
  phase: z.string().nullable(),
  continuity,
});

export const pods = z.object({
  wanted: z.int(),
  ready: z.int(),
  /** Why Kubernetes cannot create a pod, such as a quota. */
  reason: z.string().nullable(),
  each: z.array(
    z.object({
      name: z.string(),
      /** `null` until the pod is scheduled. */
      node: z.string().nullable(),
      ready: z.boolean(),
      restarts: z.int(),
      /** Why the pod is not ready, in the words of the scheduler or the kubelet. */
      reason: z.string().nullable(),
    }),
  ),
});
