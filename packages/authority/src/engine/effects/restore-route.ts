import { type Outcome, ok } from '@idunn/kernel';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import { type Performing, planOf, unfit } from './performing.ts';

export async function restoreRoute(
  context: Performing,
  effect: EffectOf<'restore-route'>,
): Promise<Outcome<'published' | 'left'>> {
  const { machine, target } = context;
  const contract = (await planOf(context, effect)).route ?? unfit(effect);
  const served = await machine.route.read(contract.name);
  if (served.kind === 'unknown') return ok('left');
  const { members = [], generation = 0 } = served.kind === 'seen' ? served.value : {};
  // Records that were restored may be older than what serves (I7).
  for (const { activation } of members) {
    if ((await machine.workload.pods?.(target, activation))?.kind !== 'absent') return ok('left');
  }
  const staged = await machine.route.stage(target, contract, [effect.member]);
  if (!staged.ok) return staged;
  // A deployment may have published since the read, and this stage would undo that (K2).
  return staged.value.generation === generation + 1 ? machine.route.publish(staged.value) : ok('left');
}
