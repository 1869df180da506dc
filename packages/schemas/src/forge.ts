import { z } from 'zod';

/** What a deployment's migration does to the service. `null`: Idunn did not try or measure that. */
export const migration = z.object({
  oldVersionSurvives: z.boolean().nullable(),
  pauseMs: z.number().nullable(),
});

export type Migration = z.infer<typeof migration>;
