// The stored records of a watch, which compares a new version's errors with those of the versions before it.

import type { RecordKey, RecordKind } from '@idunn/kernel';
import { deploymentWatch } from '@idunn/schemas';
import { z } from 'zod';

const watchSchema = z.strictObject({
  schema: z.literal('idunn.watch/v1'),
  target: z.string(),
  shown: deploymentWatch,
  /** The version that served before, or that the rollback goes to, and from when until when it alone answered. */
  previous: z
    .strictObject({ release: z.string(), revision: z.string(), sinceMs: z.number(), untilMs: z.number() })
    .nullable(),
  /** Only earlier releases of Idunn write this. */
  earlierMs: z.number().exactOptional(),
  /** Set if the deployment was itself a rollback. */
  isRollback: z.literal(true).exactOptional(),
  /** The intent to roll back. A repeat under this id runs once (I6, I12). */
  operationId: z.string().nullable(),
});
/** The watch of a target's latest deployment. */
export type WatchRecord = z.infer<typeof watchSchema>;

const namedVersionSchema = z.strictObject({ release: z.string(), revision: z.string() });
export type NamedVersion = z.infer<typeof namedVersionSchema>;

const servedVersionSchema = z.strictObject({
  ...namedVersionSchema.shape,
  /** Only for a Compose project. */
  imagesMark: z.string().exactOptional(),
  transaction: z.string(),
  /** The period in which only this version answered requests. The live version has no `untilMs`. */
  sinceMs: z.number(),
  untilMs: z.number().exactOptional(),
  verdict: z.enum(['good', 'bad', 'unproven']),
  /** Set if a rollback left this version, or skipped it. */
  isLeft: z.literal(true).exactOptional(),
  /** The pages that the version before it fails too. */
  excused: z.array(z.string()).readonly().exactOptional(),
  /** The last good version's counts. On a busy site, bad versions soon push its requests out of the log. */
  pages: z.record(z.string(), z.strictObject({ bad: z.number(), of: z.number() })).exactOptional(),
});
/** One period in which a release was live. */
export type ServedVersion = z.infer<typeof servedVersionSchema>;

const blameSchema = z.strictObject({
  revision: z.string(),
  lastGood: namedVersionSchema,
  risen: z.array(z.strictObject({ group: z.string(), share: z.number() })).readonly(),
  /** What has happened to the data's schema since the last good version, and the backup from before that. */
  data: z.enum(['none', 'unchanged', 'migrated', 'unknown']),
  backup: z.string().nullable(),
  isWithdrawn: z.literal(true).exactOptional(),
});
/** The errors for which a deployment is held responsible. */
export type Blame = z.infer<typeof blameSchema>;

/** A blame for something else than 5xx responses has groups that begin like this, and go on with a process or page. */
export const SYMPTOM_GROUP = { crash: 'crash of ', vanished: 'loss of ' } as const;

export const subjectsOf = ({ risen }: Blame, kind: keyof typeof SYMPTOM_GROUP): readonly string[] =>
  risen.flatMap(({ group }) => (group.startsWith(SYMPTOM_GROUP[kind]) ? group.slice(SYMPTOM_GROUP[kind].length) : []));

export const isOfSymptom = (blame: Blame | null): blame is Blame =>
  blame !== null && subjectsOf(blame, 'crash').length + subjectsOf(blame, 'vanished').length > 0;

const adviceSchema = z.strictObject({ text: z.string(), command: z.string().exactOptional() });
export type Advice = z.infer<typeof adviceSchema>;

const findingsSchema = z.strictObject({
  /** The watched version, and then the recent ones before it. */
  versions: z.array(servedVersionSchema).readonly(),
  blame: blameSchema.nullable(),
  /** The blame of the watch before, if this deployment rolls that version back or tries it again. */
  earlierBlame: blameSchema.nullable(),
  advice: adviceSchema.nullable(),
  rolledBackMs: z.number().nullable(),
});
type Findings = z.infer<typeof findingsSchema>;

export const NO_FINDINGS: Findings = {
  versions: [],
  blame: null,
  earlierBlame: null,
  advice: null,
  rolledBackMs: null,
};

const findingsRecordSchema = z.strictObject({
  schema: z.literal('idunn.watch-findings/v1'),
  target: z.string(),
  /** The watched deployment. After `upgrade --back`, the watch's own record may be about a later one. */
  transaction: z.string(),
  findings: findingsSchema,
});
/**
 * What a watch has found. This is a separate record, because earlier releases of Idunn refuse new fields in a
 * `WatchRecord`. It also outlasts the watch.
 */
export type FindingsRecord = z.infer<typeof findingsRecordSchema>;

/** Both records of a watch as one value. */
export type Watch = WatchRecord & Findings;

export function recordsOfWatch(watch: Watch): readonly [WatchRecord, FindingsRecord] {
  const { versions, blame, earlierBlame, advice, rolledBackMs, ...record } = watch;
  const findings = { versions, blame, earlierBlame, advice, rolledBackMs };
  const { target, shown } = record;
  return [record, { schema: 'idunn.watch-findings/v1', target, transaction: shown.transaction, findings }];
}

const processesSeenSchema = z.strictObject({
  /** When the version went live. */
  admittedMs: z.number(),
  /** `runMs` is how long the process had been running, or 0 if it was not. */
  processes: z.array(z.strictObject({ name: z.string(), runMs: z.number(), hasExited: z.boolean() })).readonly(),
});
/** How the processes of a version were doing when the next deployment began. */
export type ProcessesSeen = z.infer<typeof processesSeenSchema>;

const processesRecordSchema = z.strictObject({
  schema: z.literal('idunn.watch-processes/v1'),
  target: z.string(),
  versions: z.array(processesSeenSchema).readonly(),
});
/** A record of its own, because earlier releases of Idunn refuse new fields, but ignore new kinds of record. */
export type ProcessesRecord = z.infer<typeof processesRecordSchema>;

const failureSchema = z.strictObject({
  schema: z.literal('idunn.unseen-failure/v1'),
  target: z.string(),
  transaction: z.string(),
  detail: z.string(),
});
/** A failed deployment that no client has followed. */
export type FailureRecord = z.infer<typeof failureSchema>;

export const WATCH_KIND: RecordKind = { space: 'journal', kind: 'watch', versions: { 'idunn.watch/v1': watchSchema } };

export const FINDINGS_KIND: RecordKind = {
  space: 'journal',
  kind: 'watch-findings',
  versions: { 'idunn.watch-findings/v1': findingsRecordSchema },
};

export const PROCESSES_KIND: RecordKind = {
  space: 'journal',
  kind: 'watch-processes',
  versions: { 'idunn.watch-processes/v1': processesRecordSchema },
};

export const FAILURE_KIND: RecordKind = {
  space: 'journal',
  kind: 'unseen-failure',
  versions: { 'idunn.unseen-failure/v1': failureSchema },
};

export const keyIn = ({ space, kind }: RecordKind, id: string): RecordKey => ({ space, kind, id });
