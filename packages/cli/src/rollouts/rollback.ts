import { openContext, refuse } from '../context.ts';
import { type RollbackOptions, rollbackIn } from '../deploy/rollback.ts';
import type { Environment } from '../edge/environment.ts';
import { reject } from '../follow/submit.ts';

/**
 * `idunn rollout rollback TARGET`: returns to the version from before the newest rollout. If there was no rollout, it
 * does a plain rollback.
 */
export async function rollbackRollout(
  environment: Environment,
  target: string,
  options: RollbackOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const [rollout, status] = await Promise.all([context.client.rollout(target), context.client.status(target)]);
  if (!rollout.ok && rollout.refusal.code === 'no-rollout') return rollbackIn(context, target, options);
  if (!rollout.ok) return reject(context, target, rollout.refusal);
  if (!status.ok) return reject(context, target, status.refusal);

  const { base, candidate, transaction } = rollout.value;
  const targetStatus = status.value.targets.find((entry) => entry.target === target);
  const isLive = [base, candidate].some(({ incarnation }) => incarnation === targetStatus?.admitted?.incarnation);
  const isChanging = targetStatus?.transaction?.kind === 'up' && targetStatus.transaction.id !== transaction;
  if (isLive && !isChanging && targetStatus?.queued.length === 0) {
    return rollbackIn(context, target, { ...options, to: base.incarnation });
  }

  const release = base.incarnation.split(':').at(-1)?.slice(0, 12);
  const remedy = `To go to the version before that rollout anyway, run idunn rollback ${target} --to ${release}`;
  const reason = `Another command has changed ${target} since its last rollout, or is about to.`;
  return reject(context, target, { code: 'rollback-ambiguous', reason, remedy });
}
