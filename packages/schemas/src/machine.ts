import { z } from 'zod';
import { instant, refusal } from './common.ts';

/** `invited`: no agent has joined yet. `silent` implies nothing about the programs on that machine (I10). */
export const machineState = z.enum(['invited', 'attached', 'silent', 'removed']);

/** The remote machine or the cluster that a target runs on. */
export const targetMachine = z.object({
  name: z.string(),
  state: machineState,
  /** `null` unless the machine is silent. Never earlier than the time when the daemon started listening. */
  silentSince: instant.nullable(),
  /** Set for a Kubernetes cluster. `problem` says why its API server is silent. */
  cluster: z.exactOptional(z.object({ problem: z.string().nullable() })),
});

/** A machine with an agent. The machines of a region are in `regionAnswer`. */
export const machineAnswer = targetMachine.omit({ cluster: true }).extend({
  /** The agent last reported this field and the next. Both are `null` until it first attaches. */
  system: z.string().nullable(),
  agentVersion: z.string().nullable(),
  /** `null` if this daemon has not heard from the agent. */
  heardAt: instant.nullable(),
  /** When the machine's join code expires. `null` if it has no open code. */
  invitedUntil: instant.nullable(),
  /** An operator removed the machine and declared that nothing runs on it. */
  destroyed: z.boolean(),
  targets: z.array(z.string()),
});

export const machineList = z.object({
  schema: z.literal('idunn.machines/v1'),
  /** `null` without `[machines]` in fleet.toml. `problem` says why the daemon is not listening. */
  listener: z.object({ url: z.string(), problem: refusal.nullable() }).nullable(),
  /** Messages that the daemon dropped since it started: not signed by the expected key, or out of order. */
  dropped: z.int(),
  machines: z.array(machineAnswer),
});

/** The only response that contains a join code. */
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
  /** The targets that had a process on the machine. Unless it is destroyed, their programs may still be running. */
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
