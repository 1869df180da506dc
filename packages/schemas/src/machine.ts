import { z } from 'zod';
import { instant, refusal } from './common.ts';

/** `invited`: no agent has joined yet. `silent` says nothing about the programs there (I10). */
export const machineState = z.enum(['invited', 'attached', 'silent', 'removed']);

/** The other machine that a target runs on. */
export const targetMachine = z.object({
  name: z.string(),
  state: machineState,
  /** `null` unless it is silent. Never earlier than the daemon began to listen. */
  silentSince: instant.nullable(),
});

/** A machine with an agent. The machines of a region are in `regionAnswer`. */
export const machineAnswer = targetMachine.extend({
  /** These two are what its agent said last; `null` before it first attached. */
  system: z.string().nullable(),
  agentVersion: z.string().nullable(),
  /** `null`: this daemon has not heard it. */
  heardAt: instant.nullable(),
  /** Until when its join code works; `null` when none is open. */
  invitedUntil: instant.nullable(),
  /** It was removed with the statement that nothing runs there. */
  destroyed: z.boolean(),
  targets: z.array(z.string()),
});

export const machineList = z.object({
  schema: z.literal('idunn.machines/v1'),
  /** `null` without `[machines]` in fleet.toml. `problem`: why the daemon does not listen. */
  listener: z.object({ url: z.string(), problem: refusal.nullable() }).nullable(),
  /** Messages that the daemon dropped since it started: not signed by the expected key, or out of order. */
  dropped: z.int(),
  machines: z.array(machineAnswer),
});

/** The only answer that holds a join code. */
export const machineInvitation = z.object({
  schema: z.literal('idunn.machine-invitation/v1'),
  name: z.string(),
  url: z.string(),
  code: z.string(),
  expiresAt: instant,
});

export const machineRemoval = z.object({
  schema: z.literal('idunn.machine-removal/v1'),
  name: z.string(),
  destroyed: z.boolean(),
  /** Those that had a process there. Unless the machine is destroyed, their programs may run on. */
  targets: z.array(z.string()),
});

const why = { reason: z.exactOptional(z.string().max(500)) };

export const addMachineRequest = z.strictObject({ name: z.string().min(1).max(253), ...why });
export const removeMachineRequest = z.strictObject({ destroyed: z.boolean(), ...why });

export type TargetMachine = z.infer<typeof targetMachine>;
export type MachineAnswer = z.infer<typeof machineAnswer>;
export type MachineList = z.infer<typeof machineList>;
export type MachineInvitation = z.infer<typeof machineInvitation>;
export type MachineRemoval = z.infer<typeof machineRemoval>;
export type AddMachineRequest = z.infer<typeof addMachineRequest>;
export type RemoveMachineRequest = z.infer<typeof removeMachineRequest>;
