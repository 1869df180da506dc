// What a rehearsal does about the binding's numbers of containers.

import { isDeepStrictEqual } from 'node:util';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { type Plan, projectOf } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { livePlacement } from '../names.ts';
import { withPauseCause } from '../overlap/judge.ts';
import { whyNotScaled } from '../overlap/scaled.ts';
import { containersOf } from '../run/engine-api.ts';
import { prepareProject } from '../run/prepare.ts';
import { nothingToTry } from './findings.ts';
import { outdatedIn } from './outdated.ts';
import { changedServices } from './services.ts';

const countsIn = ({ launch }: Pick<Plan, 'launch'>) => [projectOf(launch)?.replicas, projectOf(launch)?.scale];

/**
 * Refuses a number that the service's mounts rule out. Returns the findings of a deployment that changes only numbers,
 * or `null` for any other. Such a deployment needs no copy, for which a busy server may have no room.
 */
export async function rehearseScaling(
  context: ComposeContext,
  change: StateChange,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal | null>> {
  const { plan, release, incumbent } = change;
  const isRescaled = incumbent !== undefined && !isDeepStrictEqual(countsIn(plan), countsIn(incumbent.plan));
  if (!isRescaled && countsIn(plan).every((counts) => counts === undefined)) return ok(null);
  const [{ target, launch }, state] = [plan, stateOf(plan)];
  const placement = livePlacement(context, target, state);
  const next = await prepareProject(context, { target, release, launch }, placement, signal);
  if (!next.ok) return next;
  const why = await whyNotScaled(next.value, state.project?.sharedWriters === true);
  if (why !== null) return refused(why);
  if (!isRescaled) return ok(null);

  const live = { target, release: incumbent.release, launch: incumbent.plan.launch };
  const [old, found] = [
    await prepareProject(context, live, placement, signal),
    await containersOf(context, placement.name),
  ];
  const { model } = next.value;
  if (!old.ok || !found.ok || changedServices(old.value.model, model).length > 0) return ok(null);
  if (!found.value.some(({ isRunning }) => isRunning) || outdatedIn(model, found.value).length > 0) return ok(null);
  const rehearsed = nothingToTry('only the numbers of containers change, so no copy was started');
  return ok(await withPauseCause(context, { change, rehearsed, onCopy: model }, signal));
}
