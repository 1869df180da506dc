import { z } from 'zod';
import { instant, refusal } from './common.ts';

/** `invited`: no agent has joined yet. `silent` implies nothing about the programs on that machine (I10). */
export const machineState = z.enum(['invited', 'attached', 'silent', 'removed']);

/** The remote machine or the cluster that a target runs on. */
export const targetMachine = z.object({
  name: z.string(),
  state: machineState,
  /**
   * Since when the machine has not answered, or `null` if it answers. The time is never earlier than the time when the
   * daemon started listening.
   */
  silentSince: instant.nullable(),
  /** Set for a Kubernetes cluster. `problem` says why its API server is silent. */
  cluster: z.exactOptional(z.object({ problem: z.string().nullable() })),
});

/** A machine with an agent. The machines of a region are in `regionAnswer`. */
export const machineAnswer = targetMachine.omit({ cluster: true }).extend({
  /** This field and the next are as the agent last reported them. Both are `null` until the agent first attaches. */
  system: z.string().nullable(),
  agentVersion: z.string().nullable(),
  /** When the agent last sent a message. It is `null` if this daemon has not heard from the agent. */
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

/** Only this response and `machineConnection` contain a join code. */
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

const host = z.string().regex(/^[\w.:-]{1,253}$/);

export const connectMachineRequest = z.strictObject({
  /** Where an operator's ssh reaches the machine. */
  ssh: z.string().min(1).max(400),
  hostName: z.string().max(253),
  /** The key of the agent that is installed there. */
  publicKey: z.string().min(1).max(200),
  /** The machine's name. It defaults to the name under which this agent has joined before, or else to the host name. */
  name: z.exactOptional(z.string().min(1).max(253)),
  /** Where the agent must dial. By default it tries `reachedAt`, and the daemon's own addresses. */
  address: z.exactOptional(z.strictObject({ host, port: z.exactOptional(z.int().min(1).max(65_535)) })),
  /** Where the caller has reached the daemon's machine. */
  reachedAt: z.exactOptional(host),
  ...why,
});

export const machineConnection = z.object({
  schema: z.literal('idunn.machine-connection/v1'),
  name: z.string(),
  /** The daemon's URLs. The agent joins at the first one that answers. */
  urls: z.array(z.string()),
  code: z.string(),
  /** This agent has joined this fleet before. */
  isKnown: z.boolean(),
});

export const prepareMachinesRequest = z.strictObject({
  services: z.array(z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/)).max(1_000),
  /** The machine is the source or destination of a move, so it must be able to send and receive the services' data. */
  forMove: z.exactOptional(z.literal(true)),
  /** The machine to prepare. By default, the machines that the services' bindings name are prepared. */
  machine: z.exactOptional(z.string().max(253)),
});

/** What agent.toml lacks, and the users that the machine may lack. */
export const missingGrants = z.object({
  targets: z.array(z.string()),
  powers: z.array(z.string()),
  programs: z.array(z.string()),
  places: z.array(z.string()),
  grants: z.array(z.object({ target: z.string(), grant: z.string() })),
  users: z.array(z.object({ name: z.string(), group: z.string() })),
});

export const unpreparedMachine = z.object({
  name: z.string(),
  /** Where ssh reaches the machine, or `null` if its agent was installed by hand. `command` runs the agent there. */
  ssh: z.string().nullable(),
  command: z.string(),
  publicKey: z.string(),
  missing: missingGrants,
});

export const machinePreparation = z.object({
  schema: z.literal('idunn.machine-preparation/v1'),
  /** The machines whose owner must still grant something. */
  machines: z.array(unpreparedMachine),
});

export type TargetMachine = z.infer<typeof targetMachine>;
export type MachineAnswer = z.infer<typeof machineAnswer>;
export type MachineList = z.infer<typeof machineList>;
export type MachineInvitation = z.infer<typeof machineInvitation>;
export type MachineRemoval = z.infer<typeof machineRemoval>;
export type AddMachineRequest = z.infer<typeof addMachineRequest>;
export type RemoveMachineRequest = z.infer<typeof removeMachineRequest>;
export type ConnectMachineRequest = z.infer<typeof connectMachineRequest>;
export type MachineConnection = z.infer<typeof machineConnection>;
export type PrepareMachinesRequest = z.infer<typeof prepareMachinesRequest>;
export type MissingGrants = z.infer<typeof missingGrants>;
export type UnpreparedMachine = z.infer<typeof unpreparedMachine>;
export type MachinePreparation = z.infer<typeof machinePreparation>;
