import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { Plan } from '../model/plan.ts';
import { addressName, type HostFacts } from './host-facts.ts';

/** Reports addresses where the router could never listen, before anything is fetched or built. */
export function checkPorts(
  { binding: { route }, document }: BindingDocument,
  { barred = {} }: HostFacts,
): readonly ConfigFault[] {
  return (['listen', 'redirect'] as const).flatMap((field) => {
    const address = route?.[field];
    const bar = address === undefined ? null : (barred[addressName(address)] ?? null);
    if (bar === null) return [];
    return [faultAt(document, ['route', field], bar.kind === 'taken' ? 'port-taken' : 'port-forbidden', bar.because)];
  });
}

/** The host facts as they will be after the programs that hold the ports have exited. */
export const withPortsFreed = (host: HostFacts): HostFacts => ({
  ...host,
  barred: Object.fromEntries(Object.entries(host.barred ?? {}).filter(([, bar]) => bar?.kind !== 'taken')),
});

/**
 * I1: if one build must stop before the next may run, Idunn must be able to prove that all of its processes have
 * exited.
 */
export function checkEnd(
  { document }: BindingDocument,
  { launch, rollout, state }: Pick<Plan, 'launch' | 'rollout' | 'state'>,
  { endsProvable = true }: HostFacts,
): readonly ConfigFault[] {
  const endsFirst = rollout.strategy === 'stop-then-start' || state?.fence === 'tree-empty';
  if (endsProvable || launch.singleProcess || !endsFirst) return [];
  const message =
    'a new build waits until every process of the old one has ended, and without control groups Idunn cannot prove ' +
    'that';
  return [faultAt(document, ['workload', 'single_process'], 'end-not-provable', message)];
}
