import type { World } from '../world/world.ts';
import { hasNoFaultsBut, isEveryBuildGood, isEveryBuildOnce } from './allowed-faults.ts';
import { intents } from './intents.ts';
import { Forgetting, forgotten } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/**
 * I6: after a crash, Idunn resumes the exact transaction. Intents are durable before effects, an interrupted
 * transaction ends as it would have without the crash, nothing is launched twice, and completion is never inferred.
 */
export const crashProof = (judged: Judged): readonly Violation[] => [
  ...intents(judged.world),
  ...notResumed(judged),
  ...launchedTwice(judged),
  ...completeTooEarly(judged.world),
];

/** If there was no other fault, a good deployment must end as it does without a crash. */
function notResumed({ world, results, deploys, scenario }: Judged): readonly Violation[] {
  const deaths = world.ledger.of('crash').length;
  const faultless = hasNoFaultsBut(scenario, { strikes: ['daemon-killed'], disruption: 'death' });
  if (deaths === 0 || !faultless || !isEveryBuildGood(scenario)) return [];
  return results.flatMap((result, index): Violation[] => {
    if (result === null || result.outcome === 'admitted' || result.outcome === 'unchanged') return [];
    // One of two conflicting deployments ends this way without a crash too.
    if (result.refusal?.code === 'target-conflict') return [];
    // A deployment that breaks a contract is also refused without a crash. `contracts.test.ts` checks that an allowed
    // break is admitted.
    if (result.refusal?.code === 'contract-breaking') return [];
    const why = `${result.outcome} (${result.refusal?.code})`;
    const detail = `deploy ${index} of ${deploys[index]?.target} ended ${why} for a death of Idunn`;
    return [{ of: 'I6', atMs: world.time.nowMs, detail }];
  });
}

/** Finds two live launches of the same build that neither the lease nor the route ever named. */
function launchedTwice({ world, scenario }: Judged): readonly Violation[] {
  if (scenario.orders.length > 0) return [];
  const named = new Set<string>();
  const alive = new Map<string, string>();
  const forgetting = new Forgetting(world);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    forgetting.take(entry);
    switch (entry.kind) {
      case 'row':
        if (entry.activation !== null) named.add(entry.activation);
        return [];
      case 'routed':
        for (const id of entry.activations) named.add(id);
        return [];
      case 'ended':
        alive.delete(entry.activation);
        return [];
      case 'started': {
        const { activation, atMs } = entry;
        const { target = '', incarnation = '' } = world.activations.get(activation) ?? {};
        const twin = [...alive].find(
          ([id, itsIncarnation]) => itsIncarnation === incarnation && !named.has(id) && !forgetting.forgotten.has(id),
        )?.[0];
        alive.set(activation, incarnation);
        // Two cases are excused. Without a lease or a route, no launch is ever named. A build that is deployed twice
        // rightly has two launches.
        const { stores = 0, routed = false } = scenario.shapes[target] ?? {};
        if (twin === undefined || (stores === 0 && !routed) || !isEveryBuildOnce(scenario, target)) return [];
        return [{ of: 'I6', atMs, detail: `${activation} was launched beside ${twin}, which nobody had ended` }];
      }
      default:
        return [];
    }
  });
}

/** The process that a deployment displaced must have exited before the deployment is reported complete (F15). */
function completeTooEarly(world: World): readonly Violation[] {
  const servingByTarget = new Map<string, string>();
  const displaced = new Map<string, string>();
  const ended = new Set<string>();
  const forgottenIds = forgotten(world);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    switch (entry.kind) {
      case 'ended':
        ended.add(entry.activation);
        return [];
      case 'told-admitted':
      case 'told-restored': {
        const { target, transaction } = entry;
        const before = servingByTarget.get(target);
        const now = entry.row ?? entry.route?.[0];
        if (before !== undefined && before !== now) displaced.set(transaction, before);
        if (now !== undefined) servingByTarget.set(target, now);
        return [];
      }
      case 'told-phase': {
        const displacedId = entry.phase === 'complete' ? displaced.get(entry.transaction) : undefined;
        if (displacedId === undefined || ended.has(displacedId) || forgottenIds.has(displacedId)) return [];
        if (world.processes.get(displacedId)?.isLeftLockedOut === true) return [];
        const detail = `${entry.transaction} was told complete, and ${displacedId} that it displaced still runs`;
        return [{ of: 'I6', atMs: entry.atMs, detail }];
      }
      default:
        return [];
    }
  });
}
