import type { BindingDocument } from '../binding/parse.ts';
import { runtimeHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { LaunchContract, StateContract } from '../model/plan.ts';
import type { HostFacts } from './host-facts.ts';
import { wayToState } from './way-to-state.ts';

/** I7: a build is never rehearsed on the live state. Without a sandbox, only placeholders can redirect it to a copy. */
export function checkRehearsal(
  { binding, document }: BindingDocument,
  launch: LaunchContract,
  state: StateContract | null,
  { unconfined = null }: HostFacts,
): readonly ConfigFault[] {
  if (state === null || unconfined === null || runtimeHas(binding.workload, 'confines-tasks')) return [];
  const way = wayToState(launch, state);
  if (way === null) return [];
  const because = unconfined.reason.replace(/\.$/, '');
  const message = `a rehearsal could not be kept away from the state in ${state.root}: ${way}, and ${because}`;
  return [faultAt(document, ['state', 'root'], 'rehearsal-exposed', message)];
}
