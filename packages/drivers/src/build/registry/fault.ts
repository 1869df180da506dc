import type { Code, Outcome } from '@idunn/kernel';

/** Aborts a call of the port, which returns it as a refusal. Only `registry-unreachable` is retried. */
export class RegistryFault extends Error {
  readonly code: Code;
  constructor(code: Code, reason: string) {
    super(reason);
    this.code = code;
  }
}

/** Returns an outcome's value, or throws its refusal as a `RegistryFault`. */
export function must<T>(outcome: Outcome<T>): T {
  if (outcome.ok) return outcome.value;
  throw new RegistryFault(outcome.refusal.code, outcome.refusal.reason);
}
