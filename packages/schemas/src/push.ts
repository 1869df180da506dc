import { PUSHED_TAG, PUSHED_TAGS_LIMIT } from '@idunn/kernel/text';
import { z } from 'zod';

const commit = z.string().regex(/^[0-9a-f]{40}(?:[0-9a-f]{24})?$/, 'the full id of a commit');

const tags = z
  .string()
  .refine((text) => text.split(',').length <= PUSHED_TAGS_LIMIT && text.split(',').every((tag) => PUSHED_TAG.test(tag)))
  .describe('The newest tags in the history of the commit, separated by commas, for the .git of a Compose project.');

/**
 * The query of a push, whose body is a Git pack. A `preview` push is kept for planning, and a plain `up` does not
 * select it.
 */
export const pushQuery = z.strictObject({
  commit,
  preview: z.enum(['true', 'false']).default('false'),
  tags: tags.optional(),
  submodule: z
    .literal('true')
    .optional()
    .describe('The commit is that of a submodule, and is never deployed by itself.'),
});

/** Commits that the daemon already has with their full history. A push may omit them. */
export const pushes = z.object({
  schema: z.literal('idunn.pushes-view/v1'),
  target: z.string(),
  commits: z.array(commit),
  /** False if commits arrive only by a push. */
  hasOrigin: z.boolean().optional(),
  /** Set only for a Compose project. `draft` means that `idunn up` has not finished its questions about the project. */
  project: z.enum(['draft', 'complete']).optional(),
  /** The project's files come from a plain folder or from the page. */
  hasNoRepository: z.literal(true).optional(),
});

export const push = z.object({ schema: z.literal('idunn.push/v1'), target: z.string(), commit, bytes: z.int() });

export type Pushes = z.infer<typeof pushes>;
export type PushAnswer = z.infer<typeof push>;
