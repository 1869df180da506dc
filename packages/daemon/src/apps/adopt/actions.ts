import type { Requester } from '@idunn/authority';
import type { AdoptionRequest, AdoptionResults } from '@idunn/client';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { whyBoundMachineRefuses, whyMachineRefuses } from '../../hosts/machines/refusals.ts';
import type { AdoptionDeps } from './deps.ts';
import { packForRestore, planAhead, rehearseMove } from './move-in.ts';
import { releaseRoute, returnState } from './move-out.ts';

/** Runs one action of `idunn adopt`. None changes which process runs or writes, which is the engine's job. */
export async function act(
  deps: AdoptionDeps,
  request: AdoptionRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<AdoptionResults[keyof AdoptionResults]>> {
  const { context, engine } = deps;
  const { target } = request;
  const elsewhere =
    whyBoundMachineRefuses(context, target, 'adopt') ??
    whyMachineRefuses(context, { target, machine: engine.machineOf(target) }, 'adopt');
  if (elsewhere !== null) return refused(elsewhere);
  const view = await engine.target(target);
  const needsRest = request.action !== 'return' || !request.dryRun;
  if (needsRest && view !== null && (view.admitted !== null || view.transaction !== null)) {
    return refused(refusal('adopt-target-busy', `${request.target} runs under Idunn, or a command for it is at work.`));
  }
  switch (request.action) {
    case 'plan':
      return planAhead(deps, request, signal);
    case 'rehearse':
      return rehearseMove(deps, request, by, signal);
    case 'pack':
      return packForRestore(deps, request, by, signal);
    case 'return':
      return returnState(deps, request, signal);
    case 'release':
      return releaseRoute(deps, request);
  }
}
