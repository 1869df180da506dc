import type { BatchEntry, BatchOrder, DeploymentOrder } from '@idunn/authority';
import type { BatchPlanRequest, BatchRequest } from '@idunn/client';
import { type AnyPlan, pinnedRef, resolveTime } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';

const DEFAULT_PARALLEL = 4;
const DEFAULT_LATENESS_MS = 3_600_000;

export type Ordering = Pick<
  ApiParts,
  'engine' | 'graph' | 'plan' | 'clock' | 'batchSettings' | 'policyOf' | 'compared'
>;
type RequestedTargets = BatchPlanRequest['targets'];

export const parallelOf = (parts: Ordering): number => parts.batchSettings().parallel ?? DEFAULT_PARALLEL;
const latenessOf = (parts: Ordering): number => parts.batchSettings().latenessMs ?? DEFAULT_LATENESS_MS;

/** Resolves a batch request into its targets' order, commands and start time. Changes nothing. */
export async function orderOf(
  parts: Ordering,
  request: BatchRequest,
  signal: AbortSignal,
): Promise<Outcome<BatchOrder>> {
  const { kind, title, targets, at, noCache } = request;
  const common = { title, parallel: request.parallel ?? parallelOf(parts) };
  if (kind !== 'up') {
    const names = targets.map(({ target }) => target);
    const order = await parts.graph.orderAdmitted(kind === 'restart' ? await withProcess(parts, names) : names);
    const entryRequest: BatchEntry['request'] = kind === 'remove' ? { kind, deleteState: false } : { kind };
    const entries = kind === 'restart' ? order.targets : dependentsFirst(order.targets);
    const bare = entries.map(({ target, after }) => ({ target, after, neededBy: [], request: entryRequest }));
    return ok({ ...common, reused: [], entries: bare });
  }

  const dueMs = at === undefined ? ok(null) : resolveTime(at.time, at.timeZone, parts.clock.wallMs());
  if (!dueMs.ok) return dueMs;
  const order: Outcome<Order<{ readonly target: string; readonly commit?: string }>> = await (dueMs.value === null
    ? parts.graph.orderUp(targets, signal)
    : pinnedOrder(parts, targets, signal, dueMs.value));
  if (!order.ok) return order;

  const requestedByName = new Map(targets.map((entry) => [entry.target, entry]));
  const entries = order.value.targets.map(
    ({ target, after, neededBy, commit, movesWith }): BatchOrder['entries'][number] => {
      const { ref = null, artifacts } = requestedByName.get(target) ?? {};
      const choices = { ...(artifacts && { artifacts }), ...(noCache && requestedByName.has(target) && { noCache }) };
      return {
        target,
        after,
        neededBy,
        request: { kind, ref: commit ?? ref, ...choices, ...(movesWith && { movesWith }) },
      };
    },
  );
  const latenessMs = latenessOf(parts);
  const schedule = at &&
    dueMs.value !== null && { schedule: { dueMs: dueMs.value, timeZone: at.timeZone, latenessMs } };
  return ok({ ...common, ...schedule, entries, reused: order.value.reused });
}

/** Skips static sites, which have nothing to restart. If all targets are sites, each is refused with that reason. */
async function withProcess({ engine }: Ordering, targets: readonly string[]): Promise<readonly string[]> {
  const views = await Promise.all(targets.map((target) => engine.target(target)));
  const services = targets.filter((_, at) => (views[at]?.static ?? null) === null);
  return services.length === 0 ? targets : services;
}

const dependentsFirst = (order: DeploymentOrder['targets']): DeploymentOrder['targets'] =>
  order.toReversed().map((entry) => ({
    ...entry,
    after: order.filter(({ after }) => after.includes(entry.target)).map(({ target }) => target),
  }));

interface Order<More> extends Pick<DeploymentOrder, 'reused'> {
  readonly targets: readonly (DeploymentOrder['targets'][number] & More)[];
}

/** Resolves the named targets' refs to commits first, so that the order holds for exactly those commits. */
export async function pinnedOrder(
  parts: Ordering,
  requested: RequestedTargets,
  signal: AbortSignal,
  dueMs = 0,
): Promise<Outcome<Order<{ readonly commit: string }>>> {
  const commits = new Map<string, string>();
  const pin = async (all: RequestedTargets): Promise<Outcome<never> | null> => {
    for (const { target, ref } of all.filter((entry) => !commits.has(entry.target))) {
      const plan = await parts.plan(target, ref, signal);
      if (!plan.ok) return refused({ ...plan.refusal, reason: `${target}: ${plan.refusal.reason}` });
      const { authorization } = plan.value.source;
      if (authorization !== null && Date.parse(authorization.notAfter) <= dueMs) {
        const reason = `The authorization of ${target} ends before that time, at ${authorization.notAfter}.`;
        return refused(refusal('schedule-time-invalid', reason, { remedy: 'Sign one that lasts longer.' }));
      }
      const tooLong = dueMs === 0 ? null : await whyStagesOutlast(parts, plan.value);
      if (tooLong !== null) return refused(tooLong);
      commits.set(target, pinnedRef(plan.value));
    }
    return null;
  };
  const pinned = (): RequestedTargets => [...commits].map(([target, ref]) => ({ target, ref }));
  const order = (await pin(requested)) ?? (await parts.graph.orderUp(pinned(), signal));
  if (!order.ok) return order;
  const pinRefusal = await pin(order.value.targets.map(({ target }) => ({ target, ref: null })));
  const targets = order.value.targets.map((entry) => ({ ...entry, commit: commits.get(entry.target) ?? '' }));
  return pinRefusal ?? ok({ targets, reused: order.value.reused });
}

/** Refuses a schedule whose rollout cannot finish in time. Manually advanced stages have no fixed length, and pass. */
async function whyStagesOutlast(parts: Ordering, plan: AnyPlan): Promise<Refusal | null> {
  const rollout = (await parts.policyOf?.(plan))?.rollout;
  if (!rollout?.pass || (rollout.shareOf !== 'clients' && rollout.shareOf !== 'reads')) return null;
  const stagesMs = rollout.stages.reduce((sum, { windowMs }) => sum + windowMs, 0);
  const latenessMs = latenessOf(parts);
  if (stagesMs < latenessMs) return null;
  const { difference } = await parts.compared(plan);
  if (difference === undefined || difference.down || difference.changes.length === 0) return null;
  const reason = `The stages of ${plan.target} need ${stagesMs} ms, and a schedule ends after ${latenessMs} ms.`;
  const remedy = 'Raise daemon.lateness_ms in fleet.toml, shorten the stages, or deploy without --at.';
  return refusal('schedule-time-invalid', reason, { remedy });
}
