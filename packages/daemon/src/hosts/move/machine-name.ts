import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { MACHINE } from '../machine.ts';
import { shownName } from './view.ts';

/** The name that bindings and records have for a machine. */
export function machineNamed(context: DaemonContext, name: string): Outcome<string> {
  const agents = context.machines.entries().flatMap((one) => (one.removed === null ? one.name : []));
  if (agents.includes(name)) return ok(name);
  if (name === MACHINE || name === shownName(MACHINE)) return ok(MACHINE);
  const reason = `The fleet has no machine ${name}. It has ${[shownName(MACHINE), ...agents].join(', ')}.`;
  const forFailover = context.fleet.last.fleet.region
    ? ` For failover, run idunn region join root@${name} instead.`
    : '';
  const remedy = `To add it, run idunn machine add root@${name}.${forFailover}`;
  return refused(refusal('machine-name-unknown', reason, { remedy }));
}
