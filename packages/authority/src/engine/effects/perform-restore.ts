import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import type { StateQuestions } from '../state/state-questions.ts';
import { accepting } from './perform-migration.ts';
import { consentsIn, type Performing, planOf } from './performing.ts';

export async function restore(
  context: Performing,
  effect: EffectOf<'verify-backup'> | EffectOf<'replace-state'>,
): Promise<Outcome<unknown>> {
  const { machine, target, signal, progress } = context;
  if (machine.restore === undefined) {
    return refused(refusal('restore-failed', `The machine of ${target} has no driver that restores.`));
  }
  const plan = accepting(await planOf(context, effect), effect.undoes);
  const consents = consentsIn(context);
  if (effect.kind === 'replace-state') {
    const replaced = await machine.restore.replace({ ...effect.request, plan, ...consents }, signal, progress);
    // An `agent-` refusal comes before the driver runs, so it cannot tell whether an earlier call began to replace the
    // state. The restore therefore counts as unfinished (I10).
    const isUnknown = !replaced.ok && replaced.refusal.code.startsWith('agent-');
    return isUnknown ? refused({ ...replaced.refusal, code: 'restore-unfinished' }) : replaced;
  }

  const request = {
    id: effect.restore,
    plan,
    file: effect.file,
    restarts: effect.restarts === true,
    ...(effect.keepsDatabase && { keepsDatabase: true }),
    ...(effect.fromService !== undefined && { fromService: effect.fromService }),
    ...consents,
  };
  const verified = await machine.restore.verify(request, signal, progress);
  // On a new machine the state root does not exist yet. Only an operator's restore may create it, because that state
  // does not start empty.
  if (!verified.ok || !plan.state || (await machine.lease.look?.(plan.state))?.kind !== 'absent') return verified;
  const marked = await machine.lease.mark?.(plan.state, 'anew');
  return marked?.ok === false ? marked : verified;
}

/**
 * Checks the state's root before and after the restore, because the disk may disappear while the backup is unpacked.
 * The restore is then repeated when the disk returns.
 */
export async function replaceKnownState(
  context: Performing,
  effect: EffectOf<'replace-state'>,
  states: StateQuestions,
): Promise<Outcome<unknown>> {
  const { state } = await planOf(context, effect);
  const goneBefore = await states.beforeUndo(context.target, state);
  if (goneBefore !== null) return refused(goneBefore);
  const replaced = await restore(context, effect);
  const goneAfter = await states.beforeUndo(context.target, state);
  return goneAfter === null ? replaced : refused(goneAfter);
}
