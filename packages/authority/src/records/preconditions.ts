import { z } from 'zod';

/**
 * What the requester saw: the generation of the record that the command concerns (0 for none), and the state version.
 */
export const preconditionsSchema = z.strictObject({
  generation: z.int().nonnegative(),
  stateVersion: z.int().nonnegative(),
});
export type Preconditions = Readonly<z.infer<typeof preconditionsSchema>>;

export interface WithPreconditions {
  /**
   * The command is accepted only by a commit in which both values match. A repeated command must have the same values.
   */
  readonly expect?: Preconditions;
}

/** Extracts the preconditions from a command or a record. */
export const expectIn = ({ expect }: WithPreconditions): WithPreconditions => (expect === undefined ? {} : { expect });
