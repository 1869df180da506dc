import type { Code } from '@idunn/kernel';

/** Aborts a call of the port, which returns it as a refusal. Only `registry-unreachable` is retried. */
export class RegistryFault extends Error {
  readonly code: Code;
  constructor(code: Code, reason: string) {
    super(reason);
    this.code = code;
  }
}
