// Finds the data that a deployment would drop with the containers that it replaces.
import type { DroppedData, StateChange } from '@idunn/authority';
import { projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { livePlacement } from '../names.ts';
import { volumeForFile } from '../run/carried-copies.ts';
import { carriedFrom } from '../run/carry.ts';
import { matchingContainers } from '../run/digests.ts';
import { containersOf, isExtra, type ProjectContainer } from '../run/engine-api.ts';
import { rememberHostnames } from '../run/hostnames.ts';
import { type ImplicitVolume, implicitVolumes } from '../run/mounts.ts';
import { prepareProject } from '../run/prepare.ts';
import { RUN_LABEL } from '../run/services.ts';
import { dataInLayer, isAtOrBelow, type LayerData } from '../watch/layer-data.ts';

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
  if (!copied.ok) return copied;

  const website = projectOf(incumbent?.plan.launch)?.website?.service;
  const isUp = first.some(({ service, isRunning }) => isRunning && service === (website ?? service));
  const dropped = new Map<string, DroppedData>();
  const carried: CarriedPath[] = [];
  for (const { id, service } of found.value.filter(isReplaced)) {
    const data = await dataInLayer(context, target, id);
    if (!data.ok) return data;
    const saved = [
      ...copied.value.flatMap(({ container, from }) => (container === id ? from.path : [])),
      ...implicitVolumes(next.value).flatMap((volume) => (volume.service === service ? volume.target : [])),
    ];
    carried.push(...saved.map((path) => ({ service, target: path })));
    for (const place of data.value.filter(({ path }) => !saved.some((one) => isAtOrBelow(one, path)))) {
      const advice = howToKeep(service, place, projectOf(launch)?.dockerfile !== undefined);
      dropped.set(`${service}:${place.path}`, { service, path: place.path, advice, ...(!isUp && { isDown: true }) });
    }
  }
  return ok({ dropped: [...dropped.values()], carried });
}

export function howToKeep(service: string, { path, isFile }: LayerData, isLoneDockerfile: boolean): string {
  const volume = isFile ? volumeForFile(path) : path;
  const step = isLoneDockerfile
    ? `add the line "VOLUME ${volume}" to the Dockerfile`
    : `add the line "- ${volume}" to the volumes of ${service} in the compose file`;
  const move = isFile ? `, and have the app open ${volume}/${path.split('/').at(-1)}` : '';
  return `To keep ${path}, ${step}${move}.`;
}
