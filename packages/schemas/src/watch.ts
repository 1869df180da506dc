import { z } from 'zod';
import { instant } from './common.ts';

/** How a deployment's errors compare with those of the version before. */
export const deploymentWatch = z.object({
  transaction: z.string(),
  revision: z.string(),
  /** `errors` means that errors rose clearly, but there was no rollback. `recovered` means that the rise has ended. */
  state: z.enum(['watching', 'passed', 'not-judged', 'errors', 'recovered', 'rolling-back', 'rolled-back']),
  since: instant,
  until: instant,
  /** What was counted, or why nothing was. `null` while Idunn watches. */
  because: z.string().nullable(),
  /** The last good version. Set only after a rise in errors. */
  lastGood: z.object({ release: z.string(), revision: z.string() }).exactOptional(),
  /**
   * In the state `errors`, the shell command that returns to `lastGood`. If the command restores a backup, the
   * incident's remedy says so.
   */
  command: z.string().exactOptional(),
  /**
   * Set in the state `not-judged` if the old version failed in the same way after a rollback. Idunn then no longer
   * blames the deployment.
   */
  isWithdrawn: z.literal(true).exactOptional(),
});

export type DeploymentWatch = z.infer<typeof deploymentWatch>;
