import type { Plan } from '@idunn/config';
import { unknown } from '@idunn/kernel';
import { silenceOf } from '../../decisions/machine/silence.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { MachineSilent } from '../../ports/machine-link.ts';
import type { Replica } from '../../records/replica.ts';
import { onDuty, servedSite, type TargetRecord } from '../../records/target.ts';
import { type EngineCore, readOn } from '../core.ts';
import { companionsView } from '../effects/companions.ts';

/** Reads the machine-side part of a target's view. For a silent machine, reports only the silence (I10). */
export async function lookAtMachine(
  core: EngineCore,
  record: TargetRecord,
  plan: Plan | null,
  state: Plan['state'],
  isFleetView = false,
) {
  const { target, admitted } = record;
  const { lease, workload, route: proxy } = machineFor(core.ports, target);
  const observe = ({ handle, release }: Replica) =>
    (isFleetView ? workload.confirm?.(handle, release) : undefined) ?? workload.observe(handle, release);
  try {
    const [rows, process, companions, managed, route, pods] = await readOn(core, target, () =>
      Promise.all([
        state === null ? null : lease.read(state),
        admitted === null ? null : observe(admitted),
        companionsView(core.ports, admitted, plan),
        admitted === null ? null : workload.disagreement?.(admitted.handle),
        plan?.route ? proxy.read(plan.route.name) : null,
        admitted && workload.pods?.(target, admitted.document.activation),
      ]),
    );
    return { rows, process, companions, managed, route, pods, silence: null };
  } catch (fault) {
    const machine = core.machines?.of(target)?.evidence;
    if (machine === undefined) throw fault;
    // One agent's failure must not fail the status of the whole fleet.
    const { code, reason } =
      fault instanceof MachineSilent
        ? silenceOf(machine)
        : ({ code: 'incumbent-unseen', reason: String(fault) } as const);
    const sinceMs = fault instanceof MachineSilent ? machine.sinceMs : undefined;
    const companions = await companionsView(core.ports, admitted, plan, unknown(reason));
    const isIdle = (onDuty(record) ?? servedSite(record)) === null && record.queue.length === 0;
    const silence = isIdle ? null : { code, detail: reason, sinceMs };
    return { rows: null, process: null, companions, managed: null, route: null, pods: null, silence };
  }
}
