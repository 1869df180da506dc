// Finds the data that a deployment would drop with the containers that it replaces.
import type { DroppedData, StateChange } from '@idunn/authority';
import { projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { livePlacement } from '../names.ts';
import { carriedFrom, carriedPathsOf } from '../run/carry.ts';
import { matchingContainers } from '../run/digests.ts';
import { containersOf, isExtra, type ProjectContainer } from '../run/engine-api.ts';
import { rememberHostnames } from '../run/hostnames.ts';
import type { ImplicitVolume } from '../run/mounts.ts';
import { prepareProject } from '../run/prepare.ts';
import { RUN_LABEL } from '../run/services.ts';
import { dataEndingWith } from '../watch/own-data.ts';

/** A path in a service's container, with whose files a new volume starts. */
export type CarriedPath = Pick<ImplicitVolume, 'service' | 'target'>;

export interface OwnFilesSurvey {
  readonly dropped: readonly DroppedData[];
  readonly carried: readonly CarriedPath[];
}

/**
 * Looks at the own files of the live project's containers, running or not. It also records their host names, which the
 * copy and the snapshot need before any start would record them.
 */
export async function surveyOwnFiles(
  context: ComposeContext,
  { plan, release, incumbent }: StateChange,
  signal: AbortSignal,
): Promise<Outcome<OwnFilesSurvey>> {
  const { target, launch } = plan;
  const placement = livePlacement(context, target, stateOf(plan));
  const found = await containersOf(context, placement.name, () => true);
  if (!found.ok) return found;
  if (found.value.length === 0) return ok({ dropped: [], carried: [] });
  const next = await prepareProject(context, { target, release, launch }, placement, signal);
  if (!next.ok) return next;
  const [{ model }, first] = [next.value, found.value.filter((one) => !isExtra(one))];
  await rememberHostnames(next.value, first);

  const kept = matchingContainers(model, first);
  const isReplaced = (one: ProjectContainer): boolean =>
    isExtra(one)
      ? one.labels[RUN_LABEL.digest] !== model.services[one.service]?.labels?.[RUN_LABEL.digest]
      : !kept.includes(one);
  const copied = await carriedFrom(context, next.value, { replaced: first.filter(isReplaced), remaining: kept });

  const website = projectOf(incumbent?.plan.launch)?.website?.service;
  const isUp = first.some(({ service, isRunning }) => isRunning && service === (website ?? service));
  const ending = found.value
    .filter(isReplaced)
    .map((one) => ({ ...one, carried: carriedPathsOf(next.value, copied, one) }));
  const dropped = await dataEndingWith(context, target, ending, launch);
  return ok({
    dropped: isUp ? dropped : dropped.map((one) => ({ ...one, isDown: true })),
    carried: ending.flatMap(({ service, carried }) => carried.map((path) => ({ service, target: path }))),
  });
}
