import type { AnyPlanAnswer, BatchPlan, History, PlannedPolicy, TransactionResultAnswer } from '@idunn/client';
import { traitsOf } from '@idunn/schemas/traits';
import { useAnswer } from '../api.ts';
import { Ago, Digest, Duration, durationText, Refusal } from '../components/index.ts';
import { handoverOf, stateChanges } from './consequences.ts';
import { Difference } from './difference.tsx';

const STATE_CHANGES = 'The old version stops before the migration.';

interface PlanProps {
  readonly plan: AnyPlanAnswer;
  readonly batch?: BatchPlan | null;
  readonly isRollback?: boolean;
}

export function Plan({ plan, batch = null, isRollback = false }: PlanProps) {
  const { source, steps, difference, target } = plan;
  const service = plan.schema === 'idunn.plan/v1' ? plan : null;
  const changes = service === null ? [] : stateChanges(service);
  const refusal = service?.stateChange?.refusal ?? null;
  const isServing = difference !== undefined && !difference.down;
  const { mayOverlap, keepsUnchanged } = traitsOf(service?.state);
  const stopsFirst = changes.length > 0 && isServing && !mayOverlap && !keepsUnchanged;
  const rollout = service?.policy?.rollout;
  const providers = batch?.targets.filter((one) => one.target !== target) ?? [];
  return (
    <>
      <dl className="facts">
        <dt>Commit</dt>
        <dd>
          <Digest value={source.commit} /> {plan.commitSubject} <span className="muted">from {source.origin}</span>
        </dd>
        <dt>Build</dt>
        <dd>
          {isRollback
            ? 'None: this version is already built.'
            : steps.map(({ id }) => id).join(', ') || 'Nothing needs building.'}
        </dd>
        {providers.length > 0 && <dt>First</dt>}
        {providers.map((one) => (
          <dd key={one.target}>
            Deploys <strong>{one.target}</strong> at <Digest value={one.commit} />, for {one.neededBy.join(', ')}.
          </dd>
        ))}
        {rollout && <dt>Stages</dt>}
        {rollout && <dd>{stagesOf(rollout)}</dd>}
        <dt>Switch</dt>
        <dd>
          {stopsFirst && STATE_CHANGES} {handoverOf(plan, stopsFirst)}{' '}
          {service?.state && changes.length === 0 && isServing && <LastGap target={target} />}
        </dd>
        {service?.state && <dt>Data</dt>}
        {service?.state && changes.length === 0 && (
          <dd>{refusal ? 'The present data makes Idunn refuse this.' : 'It stays as it is. No migration runs.'}</dd>
        )}
        {changes.map(({ text, isIrreversible }) => (
          <dd key={text}>
            {text} {isIrreversible && <span className="tag bad">irreversible</span>}
          </dd>
        ))}
        {changes.length > 0 && (
          <dd>Idunn first tries the {keepsUnchanged ? 'whole project' : 'migration'} on a copy.</dd>
        )}
      </dl>
      {refusal && <Refusal refusal={refusal} />}
      {changes.some(({ isIrreversible }) => isIrreversible) && (
        <p className="notice bad">If an irreversible migration fails, nothing serves until an operator steps in.</p>
      )}
      {difference && <Difference difference={difference} isRollback={isRollback} />}
    </>
  );
}

function stagesOf({ shareOf, stages, pass }: NonNullable<PlannedPolicy['rollout']>): string {
  if (shareOf === null) return 'Skipped: nothing serves that could be compared with.';
  if (shareOf === 'none') return 'The new version gets no share, and waits for an operator.';
  const shares = stages.map(({ share, windowMs }) => `${share} % for ${durationText(windowMs)}`).join(', ');
  return `${shares}. ${pass === null || shareOf === 'connections' ? 'An operator' : 'Evidence'} moves it on.`;
}

/** Shows the write gap of the last handover without a migration, because a plan does not predict the gap. */
function LastGap({ target }: { readonly target: string }) {
  const history = useAnswer<History>(`/v1/history?subject=${target}&limit=200`);
  if (history === null) return null;
  for (const { kind, body, at } of history.ok ? history.value.entries : []) {
    if (kind !== 'transaction.outcome') continue;
    const { writeGapMs, durationMs, migration } = body as unknown as TransactionResultAnswer;
    if (writeGapMs === null || writeGapMs > durationMs || (migration && !migration.commandSkipped)) continue;
    return (
      <>
        The last pause was <Duration ms={writeGapMs} />, <Ago at={at} />.
      </>
    );
  }
  return null;
}
