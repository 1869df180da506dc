import { z } from 'zod';
import { changedRows } from './changed-rows.ts';
import { reasonShape } from './command.ts';
import { refusal } from './common.ts';
import { migration } from './forge.ts';

export const changePreviewRequest = z
  .strictObject({
    ...reasonShape,
    action: z.enum(['up', 'reset', 'down']),
    branch: z.string().min(1).max(255).optional(),
    /** The number of a pull request, whose commits may come from a fork. */
    pull: z.int().positive().optional(),
    /** The one commit of that pull request that may run. */
    commit: z.string().max(64).optional(),
  })
  .refine(({ branch, pull }) => (branch === undefined) !== (pull === undefined), 'name a branch or a pull request');
export type ChangePreviewRequest = z.infer<typeof changePreviewRequest>;

/** The backup that a preview's data comes from. */
export const previewData = z.object({
  takenAt: z.string(),
  isScrubbed: z.boolean(),
  changedRows: z.exactOptional(changedRows),
});

export const preview = z.object({
  /** The preview's name as a service. */
  target: z.string(),
  branch: z.string().nullable(),
  pull: z.number().nullable(),
  url: z.string(),
  /** The further websites of a Compose project. `url` is that of the first. */
  websites: z.exactOptional(z.array(z.object({ name: z.string(), url: z.string() }))),
  state: z.enum(['deploying', 'live', 'asleep', 'unhealthy', 'down', 'failed', 'removing']),
  /** `commit` is the commit that the preview should serve, and `liveCommit` the one that it serves now. */
  commit: z.string(),
  liveCommit: z.string().nullable(),
  expiresAt: z.string(),
  data: previewData.nullable(),
  migration: migration.nullable(),
  /** Notes on the service's settings that the preview does not get. */
  notes: z.array(z.string()).readonly(),
  /** What Idunn is doing for the preview now. */
  step: z.string().nullable(),
  /** The latest deployment of the preview or of one of its parts. */
  deployment: z.object({ target: z.string(), transaction: z.string() }).nullable(),
  failure: refusal.nullable(),
});
export type Preview = z.infer<typeof preview>;

export const previewList = z.object({
  schema: z.literal('idunn.previews/v1'),
  target: z.string(),
  /** A token that changes whenever a preview does. */
  version: z.string(),
  /** The most previews that the service may have. It is `null` if the binding allows no previews. */
  max: z.number().nullable(),
  login: z.object({ user: z.string(), password: z.string() }).nullable(),
  previews: z.array(preview),
  warnings: z.array(z.string()).readonly(),
});
export type PreviewList = z.infer<typeof previewList>;

export const previewChanged = z.object({ schema: z.literal('idunn.preview-changed/v1'), preview: z.string() });
