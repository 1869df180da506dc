// What a machine reports of a service's own checks, which run on the copy after everything else.
import { z } from 'zod';

/** `timeoutMs` is the time for all checks together. */
export const checkOrdersSchema = z.strictObject({ timeoutMs: z.int().positive() });
export type CheckOrders = z.infer<typeof checkOrdersSchema>;

export const checkResultSchema = z.object({
  name: z.string(),
  /** `late`: it reached the time limit. `unstarted`: its program could not be started. `unseen`: the machine failed. */
  ending: z.enum(['exited', 'late', 'unstarted', 'unseen']),
  /** Only for `exited`. A signal counts as 128 plus its number, as in a shell. */
  exitCode: z.int().exactOptional(),
  /** What a check that did not pass printed last, or why it did not run. Without secrets. */
  lastLines: z.array(z.string()).readonly(),
});
export type CheckResult = z.infer<typeof checkResultSchema>;

/** The warnings for checks that did not run. `because` is a clause. */
export const checksNotRun = (names: readonly string[], because: string): readonly string[] =>
  names.map((name) => `The check ${name} did not run: ${because.replace(/\.$/, '')}.`);
