// Finds the features of a fleet that the release `53424c07` would handle wrongly. Its own check cannot find them,
// because it notices only unknown fields. `project-uses.ts` does the same for `6cc5d56c`.
import type { TargetRecord, TransactionRecord } from '@idunn/authority';
import type { FleetCheck } from '@idunn/client';
import { type AnyPlan, type Fleet, isStaticPlan, traitsOf, websitesOf } from '@idunn/config';
import { MACHINE } from '../../hosts/machine.ts';
import { isUnderWay, type ServiceMoveRecord } from '../../hosts/move/record.ts';
import { shownName } from '../../hosts/move/view.ts';
import type { RestoreMarker } from '../offsite/markers.ts';

type NewerUse = NonNullable<FleetCheck['newerUses']>[number];

export interface FleetInUse {
  readonly fleet: Pick<Fleet, 'bindings'>;
  readonly records: readonly TargetRecord[];
  readonly plans: readonly AnyPlan[];
  readonly agents: readonly string[];
  readonly moves: readonly ServiceMoveRecord[];
  readonly markers: readonly RestoreMarker[];
}

export function newerUses(used: FleetInUse): NewerUse[] {
  const targets = new Set([...used.fleet.bindings.keys(), ...used.records.map(({ target }) => target)]);
  return [...targets].flatMap((target) => useBy(target, used) ?? []);
}

function useBy(target: string, { fleet, records, plans, agents, moves, markers }: FleetInUse): NewerUse | null {
  const binding = fleet.bindings.get(target)?.binding;
  const app = binding?.part_of ?? target;
  const removalRemedy = `Run idunn remove ${app}, which keeps its data, and delete any binding that it leaves.`;
  if (moves.some((move) => move.service === target && isUnderWay(move)))
    return { what: `${target} is moving`, remedy: `Wait until the move of ${target} has ended.` };
  if (markers.some((marker) => marker.target === target))
    return { what: `${target} was restored elsewhere, and must not run here`, remedy: removalRemedy };
  if (binding?.staging_of !== undefined) return { what: `${target} is a staging`, remedy: removalRemedy };
  const plan = plans.find((candidate) => candidate.target === target);
  if (plan === undefined || isStaticPlan(plan)) return null;
  if (agents.includes(plan.machine) && (binding?.source.server !== undefined || plan.tools !== undefined)) {
    const what = `${target} has a language or server that Idunn installed on ${plan.machine}`;
    return { what, remedy: `Run idunn move ${app} ${shownName(MACHINE)}.` };
  }
  const scale = records.find((record) => record.target === target)?.scale;
  if (!traitsOf(plan.state).sharesFiles || scale === undefined || Math.max(scale.count, scale.highest) === 1)
    return null;
  const remedy = `Run idunn scale ${target} 1, and take replicas out of its binding.`;
  return { what: `the replicas of ${target} share files`, remedy };
}

/**
 * `6cc5d56c` and earlier cannot read the records of a split. With the records from before the upgrade, nobody would
 * know or stop the split's new version. `queued` has the transactions that have not ended.
 */
export const splitUses = (queued: readonly Pick<TransactionRecord, 'target' | 'isSplit'>[]): NewerUse[] =>
  queued
    .filter(({ isSplit }) => isSplit)
    .map(({ target }) => ({
      what: `${target} is split between two versions`,
      remedy: `Run idunn rollout advance ${target} to keep the new one, or idunn rollout abort ${target} for the old.`,
    }));

/** An older router does not start while any route has a login, even if the key has left the binding. */
export const loginUses = (plans: readonly Pick<AnyPlan, 'target' | 'route'>[]): NewerUse[] =>
  plans.flatMap(({ target, route }) =>
    websitesOf(route)
      .filter(({ login }) => login !== undefined)
      .map(({ website }) => ({
        what: `${target} requires a login`,
        remedy: `Ask for a password instead: idunn password set ${target}${website ? ` --website ${website}` : ''}`,
      })),
  );
