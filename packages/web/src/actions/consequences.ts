// Sentences that tell the user what a plan will do to requests and data.
import type { AnyPlanAnswer, PlanAnswer } from '@idunn/client';
import { backupText } from '@idunn/client/database-words';
import { namespaceOf } from '@idunn/client/words';
import { asksForSnapshot, traitsOf } from '@idunn/schemas/traits';

export const RERUNS_MIGRATION = 'With new settings, the app’s migration command runs again, as in a deployment.';

/** Describes how the handover affects clients. */
export function handoverOf(plan: AnyPlanAnswer, stopsFirst = false): string {
  if (plan.schema !== 'idunn.plan/v1') return 'The new files replace the old ones at once.';
  if (plan.difference === undefined || plan.difference.down) return 'None: no process runs now.';
  if (plan.rollout.strategy === 'stop-then-start') {
    return `An outage: the old process stops before the new one starts (${plan.rollout.reason}).`;
  }
  if (plan.state === null) return 'Old and new run side by side until the new one is healthy. Nobody waits.';
  if (traitsOf(plan.state).keepsUnchanged)
    return 'Only the containers that changed are replaced. Requests wait only if the old website has to stop first.';
  if (traitsOf(plan.state).mayOverlap) {
    return (
      'Old and new both write until the old one has finished its requests. ' +
      'If the migration would break it, it stops first.'
    );
  }
  if (namespaceOf(plan) !== null) return 'An outage: requests fail from the old pod’s end until the new one is ready.';
  if (stopsFirst) return 'Requests wait until the new one is healthy.';
  return plan.health.kind === 'idunn'
    ? 'The new version starts beside the old one. Writes pause only for the switch.'
    : 'The old version stops first. Requests wait while the new one starts.';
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
    return [{ text: `The data of ${from} is set aside; ${to} begins empty.`, isIrreversible: false }];
  if (asksForSnapshot({ state, transition }))
    return [{ text: 'A snapshot of all volumes is taken before the new containers start.', isIrreversible: false }];

  return migrations.flatMap((index) => {
    const declared = transition.migrations[index];
    if (declared === undefined) return [];
    const step =
      index === transition.everyRelease ? 'In every deployment' : `${declared.from.join(' or ')} → ${declared.to}`;
    const backup = backupText(state, from === to);
    const migrationText = declared.run === null ? 'the service migrates by itself' : 'the migration command';
    const procedure = `${backup}, then ${migrationText}`;
    const condition =
      index === transition.everyRelease && transition.skipsIfUnchanged ? ', if that changes a copy' : '';
    return { text: `${step}: ${procedure}${condition}.`, isIrreversible: !declared.reversible };
  });
}
