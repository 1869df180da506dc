import { z } from 'zod';
import type { AuthorizationAnswer } from './authorization.ts';
import { fault, instant, refusal } from './common.ts';
import { staticPlan } from './plan.ts';
import { staged } from './rollout.ts';
import { dossier, type SealedReleaseAnswer } from './sealed.ts';
import type { IncarnationStatus, TargetStatus } from './status.ts';
import type { TransactionAnswer } from './transaction.ts';

/** Identifies the daemon on a socket. `api` increases when a response changes in a way that breaks old clients. */
export const version = z.object({
  schema: z.literal('idunn.version/v1'),
  api: z.int(),
  version: z.string(),
  /** Distinguishes two builds of one version. Daemons that predate `idunn upgrade` omit this field and the next two. */
  build: z.exactOptional(z.string()),
  /** The format of the daemon's record store. */
  storeFormat: z.exactOptional(z.int()),
  /** The helpers that do not run the daemon's build yet. */
  outdated: z.exactOptional(z.array(z.string())),
  fleet: z.string(),
  machine: z.string(),
  directory: z.string(),
  pid: z.int(),
  node: z.string(),
  startedAt: instant,
  /** The pids of the helpers that outlive the daemon. A pid is `null` while that helper is not running. */
  helpers: z.object({
    routerPid: z.int().nullable(),
    observerPid: z.int().nullable(),
    attendantPid: z.int().nullable(),
  }),
});

export const fleet = z.object({
  schema: z.literal('idunn.fleet-view/v1'),
  fleet: z.string(),
  machine: z.string(),
  directory: z.string(),
  targets: z.array(z.string()),
  profiles: z.record(z.string(), z.array(z.string())),
  faults: z.array(fault),
});

export const logLine = z.object({
  schema: z.literal('idunn.log-line/v1'),
  target: z.string(),
  line: z.string(),
  activation: z.string(),
  /** The commit that wrote the line, if Idunn still knows it. */
  revision: z.exactOptional(z.string()),
  process: z.string(),
  /** The number of the replica that wrote the line. Set only if the target has several replicas. */
  replica: z.exactOptional(z.int()),
  /** The kind of line. A `trace` line continues the error before it. */
  mark: z.exactOptional(z.enum(['error', 'trace', 'warning', 'health-check'])),
  /** The line was written between these two times. Nothing more exact is known. */
  writtenAfter: instant,
  writtenBefore: instant,
});

/** Marks the end of the existing lines. `activation` is the newest launch that they came from. */
export const logEnd = z.object({
  schema: z.literal('idunn.log-end/v1'),
  target: z.string(),
  activation: z.string(),
  /** A search reached its limit at this time, and read no later line. */
  stoppedAt: z.string().optional(),
  /** The number of health checks that were left out. */
  hiddenChecks: z.exactOptional(z.int()),
});

export const logLines = z.object({
  schema: z.literal('idunn.log/v1'),
  target: z.string(),
  activation: z.string(),
  lines: z.array(z.string()),
  entries: z.array(logLine).optional(),
});

export const inspect = z.object({
  schema: z.literal('idunn.inspect/v1'),
  kind: z.enum(['target', 'transaction', 'release', 'incarnation', 'authorization']),
  id: z.string(),
  value: z.json(),
  /** What was sealed and what is running from it. `null` if nothing was sealed. */
  dossier: dossier.nullable(),
  /** Set only for a retained static release. */
  sitePlan: z.exactOptional(staticPlan),
  /** Set only for the transaction of a target's newest rollout. */
  staged: z.exactOptional(staged),
});

/** One check of `idunn doctor`. `unknown` means that something could not be read, and never counts as a pass (I10). */
export const doctorCheck = z.object({
  check: z.string(),
  verdict: z.enum(['good', 'note', 'bad', 'unknown']),
  detail: z.string(),
  /** What the user should do, if anything. */
  remedy: z.string().nullable(),
});

export const doctor = z.object({ schema: z.literal('idunn.doctor/v1'), checks: z.array(doctorCheck) });

/** The public half of a key, with what it may sign. */
export const key = z.object({
  name: z.string(),
  purpose: z.string(),
  keyId: z.string(),
  /** Raw Ed25519 public key, base64. */
  publicKey: z.string(),
  createdAt: instant.nullable(),
  /** For the authority's key: the builder id under which it signs provenance. */
  builder: z.string().optional(),
});

export const keys = z.object({
  schema: z.literal('idunn.keys/v1'),
  keys: z.array(key),
  /** Keys whose public record could not be read. Unreadable does not mean absent (I10). */
  unreadable: z.array(z.object({ name: z.string(), refusal: refusal.omit({ detail: true }) })),
});

export type Version = z.infer<typeof version>;
export type FleetAnswer = z.infer<typeof fleet>;
export type LogLine = z.infer<typeof logLine>;
export type LogEnd = z.infer<typeof logEnd>;
export type LogLines = z.infer<typeof logLines>;
export type Inspect = z.infer<typeof inspect>;
/** What `value` of an `Inspect` holds, by its `kind`. */
export type Inspected =
  | { kind: 'target'; value: TargetStatus }
  | { kind: 'transaction'; value: TransactionAnswer }
  | { kind: 'release'; value: SealedReleaseAnswer }
  | { kind: 'incarnation'; value: IncarnationStatus }
  | { kind: 'authorization'; value: AuthorizationAnswer };
export type DoctorCheck = z.infer<typeof doctorCheck>;
export type Doctor = z.infer<typeof doctor>;
export type KeyAnswer = z.infer<typeof key>;
export type Keys = z.infer<typeof keys>;
