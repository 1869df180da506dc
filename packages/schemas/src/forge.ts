// The API's shapes for working with a Git forge, such as GitHub or GitLab.

import { z } from 'zod';

/** What a deployment's migration does to the service. `null`: Idunn did not try or measure that. */
export const migration = z.object({
  oldVersionSurvives: z.boolean().nullable(),
  pauseMs: z.number().nullable(),
});

export const webhookRequest = z.strictObject({ rotate: z.boolean().optional() });

/** The only answer that holds a secret. The operator must paste it into the forge. */
export const webhook = z.object({
  schema: z.literal('idunn.webhook/v1'),
  target: z.string(),
  /** The address to which the forge sends its webhooks. It is `null` while the dashboard has no address. */
  url: z.string().nullable(),
  secret: z.string(),
  forge: z.enum(['github', 'gitlab', 'forgejo', 'gitea']).nullable(),
  /** Whether a push deploys production, updates previews, and gets a commit status. */
  deploys: z.boolean(),
  previews: z.boolean(),
  statuses: z.boolean(),
});

export type Webhook = z.infer<typeof webhook>;
