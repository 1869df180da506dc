import { z } from 'zod';
import { execEvent, execInput, execRequest } from './exec.ts';

const cells = z.int().min(1).max(1_000);

export const terminalRequest = execRequest.pick({ container: true, withLease: true }).extend({
  columns: cells,
  rows: cells,
});

export const terminalInput = z.discriminatedUnion('kind', [
  ...execInput.options,
  /** `bytes` counts all output that the caller has shown so far. This also answers a `ping`. */
  z.strictObject({ kind: z.literal('shown'), bytes: z.int().min(0) }),
]);

export const terminalEvent = z.discriminatedUnion('event', [
  ...execEvent.options,
  z.object({ schema: z.literal('idunn.terminal-ping/v1'), event: z.literal('ping') }),
]);

export type TerminalRequest = z.infer<typeof terminalRequest>;
export type TerminalInput = z.infer<typeof terminalInput>;
export type TerminalEvent = z.infer<typeof terminalEvent>;
