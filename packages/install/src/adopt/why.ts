// Builds the refusals of `idunn adopt`.

import type { RefusalAnswer } from '@idunn/client';
import { type Code, catalogue, messageOf } from '@idunn/kernel';

export interface Declined {
  readonly ok: false;
  readonly refusal: RefusalAnswer;
}

/** A refusal by the command itself. The remedy defaults to the catalogue's. */
export const decline = (code: Code, reason: string, remedy: string = catalogue[code].remedy): Declined => ({
  ok: false,
  refusal: { code, reason, remedy },
});

export const unsupported = (reason: string, remedy: string): Declined => decline('adopt-unsupported', reason, remedy);

/** Converts an error thrown by an effect into a refusal. */
export const failure = (error: unknown): Declined => decline('adopt-step-failed', `${messageOf(error)}.`);
