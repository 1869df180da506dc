import type { Code, Outcome } from '@idunn/kernel';

/** Aborts a call of the port, which returns it as a refusal. Only `registry-unreachable` is retried. */
export class RegistryFault extends Error {
  readonly code: Code;
  constructor(code: Code, reason: string) {
    super(reason);
    this.code = code;
  }
}

/** The value of one call in a longer piece of work, which a refusal aborts. */
export function must<T>(outcome: Outcome<T>): T {
  if (outcome.ok) return outcome.value;
  throw new RegistryFault(outcome.refusal.code, outcome.refusal.reason);
}
