import type { Context } from '../context.ts';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { reasonIn } from '../region/members.ts';
import { confirmName } from '../render/confirm.ts';
import type { LostMachine } from './render.ts';
import { destroyedWarning, renderInvitation, renderMachineList, renderMachineRemoval } from './render.ts';

interface MachineOptions extends CommonOptions {
  readonly reason?: string;
  readonly destroyed?: boolean;
  readonly confirm?: string;
}

/** `idunn machine add NAME`. */
export async function machineAdd(environment: Environment, name: string, options: MachineOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.addMachine({ name, ...reasonIn(options) }), renderInvitation);
}

/** `idunn machine list`. */
export async function machineList(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.machines(), (value) => renderMachineList(value, environment.nowMs(), style));
}

/** `idunn machine remove NAME`. A mistaken `--destroyed` causes two writers, so the name is confirmed first. */
export async function machineRemove(environment: Environment, name: string, options: MachineOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const { destroyed = false } = options;
  if (destroyed) {
    const listed = await client.machines();
    if (!listed.ok) return refuse(environment, json, listed.refusal);
    // The daemon refuses an unknown name, so that needs no confirmation.
    const machine =
      listed.value.machines.find((entry) => entry.name === name) ?? (await removedCluster(opened.value, name));
    if (machine !== undefined) {
      const warning = destroyedWarning(machine, environment.nowMs());
      const question = { name, command: `idunn machine remove ${name} --destroyed`, warning };
      const unconfirmed = await confirmName(opened.value, question, options.confirm);
      if (unconfirmed !== null) return unconfirmed;
    }
  }
  return show(opened.value, client.removeMachine(name, { destroyed, ...reasonIn(options) }), renderMachineRemoval);
}

/** Finds a cluster that was removed from fleet.toml. Only the status of its targets still mentions it. */
async function removedCluster({ client }: Context, name: string): Promise<LostMachine | undefined> {
  const status = await client.status();
  const targetsOnCluster = status.ok ? status.value.targets.filter(({ machine }) => machine?.name === name) : [];
  const machine = targetsOnCluster[0]?.machine;
  return machine?.state === 'removed'
    ? { ...machine, targets: targetsOnCluster.map(({ target }) => target) }
    : undefined;
}
