import type { AnyPlanAnswer, PlanAnswer } from '@idunn/client';

/** What clients notice of the handover. */
export function handoverOf(plan: AnyPlanAnswer): string {
  if (plan.schema !== 'idunn.plan/v1') return 'One link is renamed. There is no gap.';
  if (plan.rollout.strategy === 'stop-then-start') {
    return `An outage: the old process stops before the new one starts (${plan.rollout.reason}).`;
  }
  if (plan.state === null) return 'Old and new run side by side until the route moves. There is no gap.';
  return plan.health.kind === 'idunn'
    ? 'The new process warms up beside the old one. Writes pause only while the lease moves.'
    : 'Writes pause from the old process’s exit until the new one has started.';
}

export interface StateEffect {
  readonly text: string;
  readonly isIrreversible: boolean;
}

/**
 * What a deployment would do to the state, judged by the schema of the release that served last. The daemon decides by
 * the lease row. Without such a release the schema is unknown, so every migration is named.
 */
export function stateChanges({ state, transition, difference }: PlanAnswer): StateEffect[] {
  if (state === null) return [];
  const { kind = 'none', migrations = [], everyRelease, permitsIrreversible = false } = transition ?? {};
  const found = difference?.changes.find(({ setting }) => setting === 'state.schema')?.before ?? state.schema;
  if (kind === 'fresh-root' && !state.accepts.includes(found)) {
    return [{ text: `The state of ${found} is set aside; ${state.schema} begins empty.`, isIrreversible: false }];
  }
  const standing = migrations[everyRelease ?? -1];
  const others = migrations.filter((one) => one !== standing);
  let chain: typeof migrations = [];
  for (let at = found; at !== state.schema; ) {
    const here = at;
    const next = others.find((one) => one.from.includes(here) && !chain.includes(one));
    chain = next === undefined ? [] : [...chain, next];
    at = next?.to ?? state.schema;
  }
  if (chain.length === 0 && found !== state.schema && !state.accepts.includes(found)) {
    const text = `No migration leads from ${found} to ${state.schema}, and the build does not accept ${found}.`;
    return [{ text, isIrreversible: false }];
  }
  return [...(difference === undefined ? others : chain), ...(standing === undefined ? [] : [standing])].map((one) => {
    const step = one === standing ? 'The command for every release' : `${one.from.join(' or ')} → ${one.to}`;
    const when = difference === undefined && one !== standing ? ', if the state has that schema' : '';
    const isPermitted = (one === standing || kind === 'migrate') && (one.reversible || permitsIrreversible);
    const how = isPermitted ? 'runs after a backup' : 'is not permitted by the binding, so the daemon will refuse';
    return { text: `${step} ${how}${when}.`, isIrreversible: !one.reversible };
  });
}
