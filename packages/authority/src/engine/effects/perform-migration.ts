import { type Plan, withRehearsalTime } from '@idunn/config';
import { absent, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import { withReplay } from './perform-replay.ts';
import { type Performing, planOf } from './performing.ts';
import { launchedPlanOf, livePlanOf } from './secret-values.ts';

export async function readState(context: Performing, effect: EffectOf<'read-state'>): Promise<Outcome<unknown>> {
  const { state } = await planOf(context, effect);
  return ok({ state, rows: state === null ? absent : await context.machine.lease.read(state) });
}

export async function checkSharing(context: Performing, effect: EffectOf<'check-sharing'>): Promise<Outcome<unknown>> {
  const unshared = await context.machine.migration?.whyUnshared?.(await planOf(context, effect), context.signal);
  // `null` means that the files can be shared. `undefined` means that the machine has no such check.
  return ok({ unshared: unshared === undefined ? 'its machine cannot check the files' : unshared });
}

type WithGrant = 'back-up' | 'migrate' | 'revoke-migration' | 'compare-state' | 'discard-undo';

/** Performs the effects that use the migration driver. */
export async function migration(
  context: Performing,
  effect: EffectOf<'rehearse-migration'> | { [K in WithGrant]: EffectOf<K> }[WithGrant],
): Promise<Outcome<unknown>> {
  const { ports, machine, target, signal } = context;
  const port = machine.migration;
  if (port === undefined) {
    return refused(refusal('migration-unsupported', `The machine of ${target} has no driver that migrates.`));
  }
  const { subject, from, migrations } = effect;
  const change = { plan: await launchedPlanOf(context, subject), release: subject.release, from, migrations };
  if (effect.kind === 'rehearse-migration') {
    const begunMs = ports.clock.monotonicMs();
    const { incumbent: old, explicit, isSkippable, newState, isIncumbentBehind } = effect;
    const incumbent = old && {
      plan: withRehearsalTime(await livePlanOf(context, old), explicit),
      release: old.release,
    };
    const plan = withRehearsalTime(change.plan, explicit);
    const flags = {
      ...(isSkippable && { isSkippable }),
      ...(newState && { newState }),
      ...(isIncumbentBehind && { isIncumbentBehind }),
      ...(effect.upgradeDatabase && { upgradeDatabase: effect.upgradeDatabase }),
    };
    const request = { ...change, plan, ...(incumbent && { incumbent }), ...flags };
    const outcome = await withReplay(context, effect.replay, (replay) =>
      port.rehearse({ ...request, ...(replay && { replay }) }, signal, context.progress),
    );
    return outcome.ok ? ok({ ...outcome.value, tookMs: ports.clock.monotonicMs() - begunMs }) : outcome;
  }

  const { id, epoch, keepsSchema, overlap, withoutBackup, upgrades } = effect;
  const waivers = { ...(overlap && { overlap }), ...(withoutBackup && { withoutBackup }) };
  const grant = {
    ...change,
    id,
    epoch,
    keepsSchema,
    incarnation: subject.incarnation,
    ...waivers,
    ...(upgrades && { upgrades }),
  };

  if (effect.kind === 'back-up') return port.backUp({ ...grant, ...effect.version }, signal, context.progress);
  if (effect.kind === 'migrate') {
    const { incumbent: old } = effect;
    const incumbent = old && { plan: await livePlanOf(context, old), release: old.release };
    return port.run({ ...grant, ...(incumbent && { incumbent }) }, signal);
  }
  if (effect.kind === 'compare-state') return ok((await port.isUnchanged?.(grant)) ? 'unchanged' : 'may-differ');
  if (effect.kind === 'discard-undo') return port.discardUndo?.(grant) ?? ok('discarded');
  const end = await port.revoke(grant);
  if (end.kind === 'unknown') return refused(refusal('evidence-unknown', end.because));
  return ok(end.kind === 'seen' ? end.value : null);
}

/**
 * Adds `schemas` to those that the plan accepts. A migration's plan has the same stores as the pre-migration backup,
 * but may not accept the backup's schema.
 */
export const accepting = (plan: Plan, schemas: readonly string[] | undefined): Plan =>
  plan.state === null || schemas === undefined
    ? plan
    : { ...plan, state: { ...plan.state, accepts: [...plan.state.accepts, ...schemas] } };
