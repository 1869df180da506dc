// The stored record of a preview: what was asked for, and how far Idunn has got with it.

import type { RecordKind } from '@idunn/kernel';
import { migration, preview, previewData } from '@idunn/schemas';
import { z } from 'zod';

/** One service of a preview: the app, or one of its parts. */
const member = z.strictObject({
  target: z.string(),
  /** The service whose binding it copies. `null` for a server that stands in for a hosted database. */
  from: z.string().nullable(),
  /** The `source.server` of such a stand-in. */
  server: z.string().nullable(),
  user: z.string(),
  root: z.string(),
  /** The port on loopback at which the other members call it. */
  port: z.number(),
});
export type PreviewMember = z.infer<typeof member>;

/** What operators and pushes ask for. Only they write it. */
const wish = z.strictObject({
  commit: z.string(),
  /** Rises with each new commit, `up` and `reset`. */
  revision: z.number(),
  /** Rises with each `reset`. */
  resets: z.number(),
  isRemoved: z.boolean(),
  atMs: z.number(),
  /** The age limit at that time. It applies while the service's binding cannot be read. */
  maxAgeMs: z.number(),
  by: z.strictObject({ actor: z.string(), tenant: z.string() }),
});
export type PreviewWish = z.infer<typeof wish>;

/** How far Idunn has got. Only the lifecycle writes it. */
const progress = z.strictObject({
  /** `partial`: anything may exist, and nothing of it counts. `filled`: it has its data, but no seed yet. */
  stage: z.enum(['absent', 'partial', 'filled', 'ready']),
  /** The last revision that was deployed or has failed. */
  revision: z.number(),
  resets: z.number(),
  /** The preview's services. Each is recorded before anything of it exists, so that a removal finds it (I6). */
  members: z.array(member).readonly(),
  /** An `up` that the engine may or may not have taken. A repeat under this id runs it once (I12). */
  intent: z.strictObject({ revision: z.number(), operationId: z.string() }).nullable(),
  data: previewData.nullable(),
  migration: migration.nullable(),
  notes: z.array(z.string()).readonly(),
  deployment: preview.shape.deployment,
  failure: preview.shape.failure,
});
export type PreviewProgress = z.infer<typeof progress>;

/** A preview's record. It has no field `target`, so that it outlasts the removal of the preview's services. */
export const previewSchema = z.strictObject({
  schema: z.literal('idunn.preview/v1'),
  name: z.string(),
  service: z.string(),
  ref: z.string(),
  host: z.string(),
  /** A random value, from which the substitutes for production's secrets are derived. */
  salt: z.string(),
  wish,
  progress,
});
export type PreviewRecord = z.infer<typeof previewSchema>;

export const followedSchema = z.strictObject({
  schema: z.literal('idunn.followed-branches/v1'),
  target: z.string(),
  /** Short digests of the branches, each with its commit, that need no new preview. `null` before the first check. */
  seen: z.array(z.string()).readonly().nullable(),
  /** The host names that began to need a certificate in the last week. */
  orders: z.array(z.strictObject({ host: z.string(), atMs: z.number() })).readonly(),
});
export type FollowedRecord = z.infer<typeof followedSchema>;

export const PREVIEW_KIND: RecordKind = {
  space: 'journal',
  kind: 'preview',
  versions: { 'idunn.preview/v1': previewSchema },
};

export const FOLLOWED_KIND: RecordKind = {
  space: 'journal',
  kind: 'followed-branches',
  versions: { 'idunn.followed-branches/v1': followedSchema },
};

export const NO_PROGRESS: PreviewProgress = {
  stage: 'absent',
  revision: 0,
  resets: 0,
  members: [],
  intent: null,
  data: null,
  migration: null,
  notes: [],
  deployment: null,
  failure: null,
};
