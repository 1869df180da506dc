import { z } from 'zod';

/** What a requester saw: the generation of the record that the command is about (0: none), and the state version. */
export const preconditionsSchema = z.strictObject({
  generation: z.int().nonnegative(),
  stateVersion: z.int().nonnegative(),
});
export type Preconditions = Readonly<z.infer<typeof preconditionsSchema>>;

export interface WithPreconditions {
  /** The command is accepted only in a commit that finds both. They are part of what a repeat must equal. */
  readonly expect?: Preconditions;
}

/** Only the preconditions, out of a command or a record that holds more. */
export const expectIn = ({ expect }: WithPreconditions): WithPreconditions => (expect === undefined ? {} : { expect });
