// Chooses between the current and the previous values of a launch's secrets. An operator's command gets the current
// ones. Whatever Idunn starts by itself gets those of the version that runs, so a wrong value never reaches it (I9).

import type { Plan } from '@idunn/config';
import { admissionsOf } from '../../decisions/checks/retention.ts';
import { keepsUnchanged } from '../../decisions/handover/kept.ts';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import { targetOf } from '../../model/replica-name.ts';
import { type Deployable, deployableOf } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import { Journal } from '../journal.ts';
import { type Performing, planOf } from './performing.ts';

type Planned = Pick<Deployable, 'plan'>;

/** The name under which the watch passes values on to its rollback. An operator chooses operation ids freely. */
export const operationUser = (operation: string): string => `operation ${operation}`;

async function currentReplica({ ports }: Performing, target: string): Promise<ReturnType<typeof onDuty>> {
  const record = await new Journal(ports.store).read('target', target);
  return record === null ? null : onDuty(record.value);
}

const currentActivation = async (context: Performing, target: string): Promise<string | undefined> =>
  (await currentReplica(context, target))?.document.activation;

/** If the transaction is the deployment that ends a restore, returns the admission of the version that ran last. */
export async function admissionBeforeRestore({ ports, tx, target }: Performing): Promise<string | undefined> {
  if (tx?.request.kind !== 'up') return undefined;
  const journal = new Journal(ports.store);
  if ((await journal.read('data-version', target))?.value.version.restore?.deployment !== tx.id) return undefined;
  const record = await journal.read('target', target);
  return record === null ? undefined : admissionsOf(record.value)[0]?.transaction;
}

/** Whose values the effect's launch gets. Only continuity acts without a transaction. */
async function sourceOf(context: Performing): Promise<string | undefined> {
  const { tx, target } = context;
  if (tx === undefined || tx.request.kind === 'continuity' || tx.state.phase === 'returning') {
    return currentActivation(context, target);
  }
  if (tx.request.kind === 'replicate') return currentActivation(context, targetOf(target));
  return (await admissionBeforeRestore(context)) ?? operationUser(tx.operation);
}

async function withValuesOf({ ports }: Performing, plan: Plan, user: () => Promise<string | undefined>): Promise<Plan> {
  if (ports.secrets === undefined || plan.launch.secrets.length === 0) return plan;
  const id = await user();
  return id === undefined ? plan : ports.secrets.planFor(plan, id);
}

/** The plan as the effect's transaction launches it. */
export const asLaunched = (context: Performing, plan: Plan): Promise<Plan> =>
  withValuesOf(context, plan, () => sourceOf(context));

export const launchedPlanOf = async (context: Performing, subject: Planned): Promise<Plan> =>
  asLaunched(context, await planOf(context, subject));

/** The plan of the live version, with the values that it runs with. */
export const livePlanOf = async (context: Performing, live: Planned): Promise<Plan> =>
  withValuesOf(context, await planOf(context, live), () => currentActivation(context, context.target));

/** The plan for an activation's start. If it gets previous values, that is durable before it starts (I6). */
export async function startedPlanOf(context: Performing, subject: Planned, activation: string): Promise<Plan> {
  const { ports, tx } = context;
  const stored = await planOf(context, subject);
  const plan = await asLaunched(context, stored);
  const source = plan === stored ? undefined : await sourceOf(context);
  // A later rollback finds an admitted version's values by its transaction.
  const admits = (tx?.request.kind === 'rollback' || tx?.request.kind === 'up') && tx.state.phase !== 'returning';
  const admission = admits ? [tx.id] : [];
  if (source !== undefined) await ports.secrets?.passOn(plan.target, source, [...admission, activation]);
  return plan;
}

/**
 * The start to repeat before a grant, or `null`. An activation that gets its lease back starts its other processes
 * again. Its first start named the current values, so the repeat tells its driver of the previous ones.
 */
export async function startBefore(
  context: Performing,
  { grant }: EffectOf<'grant'>,
): Promise<EffectOf<'start'> | null> {
  if (context.tx?.state.phase !== 'returning' || grant.overlaps !== true) return null;
  const incumbent = await currentReplica(context, context.target);
  if (incumbent?.document.activation !== grant.activation) return null;
  const plan = await planOf(context, incumbent);
  if (!keepsUnchanged(plan) || (await asLaunched(context, plan)) === plan) return null;
  return { kind: 'start', subject: deployableOf(incumbent), document: incumbent.document };
}
