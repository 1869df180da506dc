// Points a cluster's route at the current replica again, unless it leads to other pods that still exist.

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
  // Leave the route alone while a member's pods may exist: restored records may be older than what serves (I7).
  for (const { activation } of members) {
    if ((await machine.workload.pods?.(target, activation))?.kind !== 'absent') return ok('left');
  }
  const staged = await machine.route.stage(target, contract, [effect.member]);
  if (!staged.ok) return staged;
  // Publish only if the route is unchanged since the read. Otherwise this could undo a deployment's publication (K2).
  return staged.value.generation === generation + 1 ? machine.route.publish(staged.value) : ok('left');
}
