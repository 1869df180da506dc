import type { AnyPlanAnswer, PlanAnswer } from '@idunn/client';
import { backupText } from '@idunn/client/database-words';
import { namespaceOf } from '@idunn/client/words';
import { traitsOf } from '@idunn/schemas/traits';

/** Describes how the handover affects clients. */
export function handoverOf(plan: AnyPlanAnswer): string {
  if (plan.schema !== 'idunn.plan/v1') return 'One link is renamed. There is no gap.';
  if (plan.difference === undefined || plan.difference.down) return 'None: no process runs now.';
  if (plan.rollout.strategy === 'stop-then-start') {
    return `An outage: the old process stops before the new one starts (${plan.rollout.reason}).`;
  }
  if (plan.state === null) return 'Old and new run side by side until the route moves. There is no gap.';
  if (traitsOf(plan.state).mayOverlap) {
    return 'Old and new both write until the old one has drained. If the migration would break it, it stops first.';
  }
  if (namespaceOf(plan) !== null) return 'An outage: requests fail from the old pod’s end until the new one is ready.';
  return plan.health.kind === 'idunn'
    ? 'The new process warms up beside the old one. Writes pause only while the lease moves.'
    : 'Writes pause from the old process’s exit until the new one has started.';
}

export interface StateEffect {
  readonly text: string;
  readonly isIrreversible: boolean;
}

/** Describes the migrations that the daemon chose. */
export function stateChanges({ transition, stateChange, state }: PlanAnswer): StateEffect[] {
  const migration = stateChange?.migration ?? null;
  if (migration === null || transition === undefined) return [];
  const { kind, from, to, migrations } = migration;
  if (kind === 'fresh-root')
    return [{ text: `The state of ${from} is set aside; ${to} begins empty.`, isIrreversible: false }];
  return migrations.flatMap((place) => {
    const one = transition.migrations[place];
    if (one === undefined) return [];
    const step =
      place === transition.everyRelease ? 'As for every new release' : `${one.from.join(' or ')} → ${one.to}`;
    const backup = backupText(state, from === to);
    const how = `${backup}, then ${one.run === null ? 'the service migrates by itself' : 'its command'}`;
    return { text: `${step}: ${how}.`, isIrreversible: !one.reversible };
  });
}
