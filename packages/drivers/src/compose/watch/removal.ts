// Saves a container's log, and the files that it wrote outside its volumes, before the container is removed.

import { isWithin, type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { inspect } from '../inspected.ts';
import type { BeforeRemoval } from '../ports.ts';
import { withSideFiles } from '../run/carried-copies.ts';
import { serviceOf } from './containers.ts';
import { outermost } from './data-rules.ts';
import { keepFiles } from './kept.ts';
import { writtenPlaces } from './layer.ts';
import { dataInContainer, overlayOf } from './layer-data.ts';
import type { ContainerNote } from './notes.ts';
import { watcherOf } from './watcher.ts';

/**
 * How long a removal waits for the rest of the log. The log is copied as it is written, so this only matters after a
 * flood, or a long time without a daemon.
 */
const LOG_MS = 3_000;

/** Call it once Idunn has stopped a live container, which may start again. */
export const afterStop = (context: ComposeContext, target: string, id: string): Promise<void> =>
  watcherOf(context).follow(target, id).rest(LOG_MS);

export const beforeRemoval: BeforeRemoval = async (context, { target, id }) => {
  const followed = watcherOf(context).follow(target, id);
  const [, saved] = await Promise.all([followed.finish(LOG_MS), saveWrites(context, target, id, followed.note)]);
  return saved;
};

/** Refused if Docker does not describe the container, or its data can be saved nowhere. It must then stay. */
export async function saveWrites(
  context: ComposeContext,
  target: string,
  id: string,
  note: ContainerNote,
): Promise<Outcome<unknown>> {
  const found = await inspect(context.engine, id);
  if (!found.ok || found.value === null || found.value.State.Status === 'created') return found;
  const layers = overlayOf(found.value, note);
  const [written, searched] = await Promise.all([
    writtenPlaces(context, found.value, layers),
    dataInContainer(context, found.value, layers),
  ]);
  const isCarried = (path: string): boolean => note.carried?.some((one) => isWithin(path, one)) === true;
  const inNoVolume = searched.ok ? searched.value.filter(({ path }) => !isCarried(path)) : [];
  const data = searched.ok ? inNoVolume.map(({ path }) => path) : ['/'];
  // The list of all writes is cut short, so it may lack the data. If neither is known, everything is saved.
  const unlisted = inNoVolume.filter(({ path }) => !written?.some((place) => isWithin(path, place)));
  const places =
    written === null && !searched.ok ? ['/'] : outermost([...(written ?? []), ...unlisted.flatMap(withSideFiles)]);
  if (written === null && searched.ok)
    context.warn(`Docker was slow to list what ${serviceOf(found.value)} wrote, so only its data is saved.`, target);
  // The layer of a running container is mounted and must not change, so its files are downloaded instead of moved.
  const unmounted = found.value.State.Pid === 0 ? layers : [];
  return places.length === 0
    ? ok('saved')
    : keepFiles(context, target, found.value, { places, data, layers: unmounted });
}
