import { MachineSilent } from '@idunn/authority';
import { type Feature, placesOfAgent, refusedCell, type TargetPlace } from '@idunn/config';
import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { whyTooOld } from './too-old.ts';

export function notAttached(machine: string, isCluster = false): Refusal {
  if (isCluster)
    return refusal('agent-silent', `Idunn cannot reach the cluster ${machine}.`, { remedy: 'Run idunn doctor.' });
  const remedy = `Look at ${machine}’s network and agent. If idunn machine list shows it as removed, add it again.`;
  return refusal('agent-silent', `The agent of ${machine} does not answer.`, { remedy });
}

/** The refusal that a call to another machine threw; `null` for any other fault. */
export function refusalOfAgent(fault: unknown): Refusal | null {
  if (fault instanceof MachineSilent) return notAttached(fault.machine, fault.isCluster);
  // Check the shape instead of the class, which a single-machine fleet does not load.
  return fault instanceof Error && 'refusal' in fault ? (fault.refusal as Refusal) : null;
}

/** A `catch` handler that converts an agent's fault into a refusal, and rethrows any other fault. */
export function asRefused(fault: unknown): Outcome<never> {
  const why = refusalOfAgent(fault);
  if (why === null) throw fault;
  return refused(why);
}

/** The commands that a machine can refuse, each with its row of the table and its words in the refusal. */
const COMMANDS = {
  adopt: ['adopt', 'idunn adopt works'],
  backup: ['backup', 'backups and restores work'],
  'backup --open': ['open-backup', 'a backup can be opened'],
  restore: ['backup', 'restores work'],
  scale: ['replicas', 'replicas work'],
  exec: ['exec', 'idunn exec works'],
  export: ['export', 'a build can be exported'],
  push: ['export', 'a release can be pushed'],
  'key create': ['keys', 'idunn key create works'],
  'key rotate': ['keys', 'idunn key rotate works'],
} as const satisfies Record<string, readonly [Feature, string]>;

export type MachineCommand = keyof typeof COMMANDS;
type Machines = Pick<DaemonContext, 'fleet'> & { readonly machines: Pick<DaemonContext['machines'], 'entry'> };

/** The columns of the table of combinations that hold for a machine. The daemon's own has none. */
export function placesOfMachine({ machines, fleet }: Machines, machine: string): readonly TargetPlace[] {
  const entry = machines.entry(machine);
  if (entry !== null) return placesOfAgent(entry.greeting?.platform);
  return fleet.last.fleet.clusters?.has(machine) === true ? ['cluster'] : [];
}

/** Why the table, or the age of the agent, refuses a command on the target's machine. `null` if neither does. */
export function whyMachineRefuses(
  context: Machines,
  { target, machine }: { readonly target: string; readonly machine: string },
  command: MachineCommand,
): Refusal | null {
  const [feature, what] = COMMANDS[command];
  const cell = refusedCell(feature, placesOfMachine(context, machine));
  if (cell === null) return whyTooOld(machine, context.machines.entry(machine)?.greeting ?? null, [feature]);
  const where = cell.place === 'windows' ? 'Linux' : 'the daemon’s own machine';
  const code = command === 'scale' ? 'replicas-unsupported' : 'not-on-machine';
  return refusal(code, `${target} is on ${machine}, and ${what} only on ${where}.`, {
    remedy: cell.wayOut,
  });
}

/** Whether a machine of this kind can be given stored secrets at all. */
export const takesSecrets = (context: Machines, machine: string): boolean =>
  refusedCell('stored-secret', placesOfMachine(context, machine)) === null;

/** The refusal of the machine that the target's binding named when it was last read. */
export function whyBoundMachineRefuses(context: Machines, target: string, command: MachineCommand): Refusal | null {
  const machine = context.fleet.last.fleet.bindings.get(target)?.binding.node;
  return machine === undefined ? null : whyMachineRefuses(context, { target, machine }, command);
}
