import type { Refusal } from '@idunn/kernel';

/** Carries a refusal out of a stream to the code that returns it. It never leaves this folder. */
export class RefusedError extends Error {
  readonly refusal: Refusal;

  constructor(refusal: Refusal) {
    super(refusal.reason);
    this.refusal = refusal;
  }
}
