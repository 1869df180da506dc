import { MachineSilent } from '@idunn/authority';
import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../context.ts';

export function notAttached(machine: string): Refusal {
  const remedy = `Look at ${machine}’s network and agent. If idunn machine list shows it as removed, add it again.`;
  return refusal('agent-silent', `The agent of ${machine} does not answer.`, { remedy });
}

/** The refusal that a call to another machine threw; `null` for any other fault. */
export function refusalOfAgent(fault: unknown): Refusal | null {
  if (fault instanceof MachineSilent) return notAttached(fault.machine);
  // By shape, because a fleet without other machines does not load the class.
  return fault instanceof Error && 'refusal' in fault ? (fault.refusal as Refusal) : null;
}

/** For `catch`. */
export function asRefused(fault: unknown): Outcome<never> {
  const why = refusalOfAgent(fault);
  if (why === null) throw fault;
  return refused(why);
}

export const notOnMachine = (target: string, machine: string, what: string): Refusal =>
  refusal('not-on-machine', `${target} is on ${machine}, and ${what} only on the daemon’s own machine.`);

/** For what works on this machine's disk only. A path of the same name here is not the target's. */
export function whyOnlyHere(
  { machines }: Pick<DaemonContext, 'machines'>,
  { target, machine }: { readonly target: string; readonly machine: string },
  what: string,
): Refusal | null {
  return machines.entry(machine) === null ? null : notOnMachine(target, machine, what);
}

/** The same by the binding as it was last read. */
export function whyBoundElsewhere(context: Pick<DaemonContext, 'machines' | 'fleet'>, target: string, what: string) {
  const machine = context.fleet.last.fleet.bindings.get(target)?.binding.node;
  return machine === undefined ? null : whyOnlyHere(context, { target, machine }, what);
}
