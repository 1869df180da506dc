import type { Code } from '@idunn/kernel';

/** Ends a call of the port, which answers it as a refusal. Only `registry-unreachable` is tried again. */
export class RegistryFault extends Error {
  readonly code: Code;
  constructor(code: Code, reason: string) {
    super(reason);
    this.code = code;
  }
}
