// Lists the data that ends with some containers, each place with the advice that would keep it.
import type { DroppedData } from '@idunn/authority';
import { type LaunchContract, projectOf } from '@idunn/config';
import { isWithin, type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { volumeFor } from '../run/carried-copies.ts';
import { liveContainers, serviceOf } from './containers.ts';
import type { LayerData } from './data-rules.ts';
import { dataInLayer } from './layer-data.ts';
import { readLaunch } from './notes.ts';

interface EndingContainer {
  readonly id: string;
  readonly service: string;
  /** The paths whose files go into a volume. */
  readonly carried?: readonly string[];
}

/** A container that cannot be searched may have data anywhere, so its path is `/`. */
export async function dataEndingWith(
  context: ComposeContext,
  target: string,
  containers: readonly EndingContainer[],
  launch: LaunchContract | undefined,
): Promise<readonly DroppedData[]> {
  const isLoneDockerfile = projectOf(launch)?.dockerfile !== undefined;
  const all: DroppedData[] = [];
  for (const { id, service, carried = [] } of containers) {
    const data = await dataInLayer(context, target, id);
    if (!data.ok) {
      const advice = `Try again, or look into the container ${service} with docker diff.`;
      all.push({ service, path: '/', advice, unknownBecause: data.refusal.reason });
      continue;
    }
    for (const place of data.value.filter(({ path }) => !carried.some((one) => isWithin(path, one))))
      all.push({ service, path: place.path, advice: howToKeep(service, place, isLoneDockerfile) });
  }
  // The replicas of a service write to the same paths.
  return [...new Map(all.map((one) => [`${one.service}:${one.path}`, one])).values()];
}

/** The data that a project's containers have outside its volumes. No backup holds it, and no move takes it along. */
export async function projectOwnData(
  context: ComposeContext,
  target: string,
): Promise<Outcome<readonly DroppedData[]>> {
  const live = await liveContainers(context, target);
  if (!live.ok) return live;
  const containers = live.value.map((one) => ({ id: one.Id, service: serviceOf(one) }));
  return ok(await dataEndingWith(context, target, containers, readLaunch(context, target)?.launch));
}

function howToKeep(service: string, place: LayerData, isLoneDockerfile: boolean): string {
  const [{ path, isFile }, volume] = [place, volumeFor(place)];
  const step = isLoneDockerfile
    ? `add the line "VOLUME ${volume}" to the Dockerfile`
    : `add the line "- ${volume}" to the volumes of ${service} in the compose file`;
  const move = isFile ? `, and have the app open ${volume}/${path.split('/').at(-1)}` : '';
  return `To keep ${path}, ${step}${move}.`;
}
