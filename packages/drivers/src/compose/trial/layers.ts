// Gives a copy its data. The files of large folders are not copied: the copy sees links to them through an overlay.
import { statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome } from '@idunn/kernel';
import { hasFileSystem } from '@idunn/kernel/trees';
import type { ReleaseProgress } from '@idunn/release';
import { mountLayers, removeLinks, setLowerLayer, unmountLayers } from '@idunn/stores';
import { makeDirectory, readIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { FolderLinks, readSeen } from '../data/folders/seen.ts';
import { type FinishedCopy, ProjectDataCopy } from '../data/project-copy.ts';
import { runningContainers } from '../data/thaw.ts';
import { dataDirectory, type ProjectPlacement } from '../names.ts';
import { copiedPlaces } from '../outside/record.ts';
import { LINKS_PREFIX } from './drop-layers.ts';

/** The projects for which this daemon could not mount an overlay. Their copies are whole. */
const withoutOverlays = new Set<string>();

export interface LiveData {
  readonly state: StateContract;
  readonly progress?: ReleaseProgress | undefined;
}

interface DataPlace {
  readonly context: ComposeContext;
  readonly placement: Pick<ProjectPlacement, 'target' | 'name' | 'data'>;
}

function copyOf({ context, placement }: DataPlace, { state, progress }: LiveData, signal: AbortSignal) {
  const { target, name, data } = placement;
  const apartIn = join(state.root, LINKS_PREFIX + name);
  const links = withoutOverlays.has(state.root) ? undefined : new FolderLinks(context, target, state);
  const paths = { from: dataDirectory(state), to: data, index: join(dirname(data), 'copy.index') };
  return {
    copy: new ProjectDataCopy(
      context,
      { target, ...paths, outside: copiedPlaces(state), links, apartIn, progress },
      signal,
    ),
    apartIn,
  };
}

/**
 * Makes the copy's data equal to the live data, as a power cut would leave it. The containers keep running, apart from
 * a short freeze (C3). Of an earlier copy, only what differs is written. Call it after `clearCopy`.
 */
export async function copyLiveData(
  place: DataPlace,
  live: LiveData,
  signal: AbortSignal,
): Promise<Outcome<FinishedCopy>> {
  const [{ context, placement }, { copy, apartIn }] = [place, copyOf(place, live, signal)];
  await makeDirectory(dirname(placement.data));
  await setLowerLayer(placement.data, apartIn);
  const copied = await copy.complete();
  if (copied.ok && copied.value.linkedBytes === 0) await removeLinks(apartIn);
  if (!copied.ok || copied.value.linkedBytes === 0) return copied;
  const because = await whyNotMounted(context, placement);
  if (because === null) return copied;
  context.warn(`a rehearsal of ${placement.target} must copy all its data: ${because}`, placement.target);
  withoutOverlays.add(live.state.root);
  return copyLiveData(place, live, signal);
}

/** Mounts the overlay over a copy's data. Returns `null` once that is done. */
export async function whyNotMounted(
  context: ComposeContext,
  { target, data }: Pick<ProjectPlacement, 'target' | 'data'>,
): Promise<string | null> {
  try {
    await mountLayers(data);
  } catch (error) {
    return `no overlay can be mounted (${messageOf(error).trim().replaceAll(/\s+/g, ' ')})`;
  }
  if (await isSeenByDocker(context, target, data)) return null;
  await unmountLayers(data);
  return 'Docker does not see what Idunn mounts';
}

/** A container's parent process is in Docker's mount namespace. Without one, assume that it is the machine's. */
async function isSeenByDocker(context: ComposeContext, target: string, data: string): Promise<boolean> {
  const running = await runningContainers(context, target);
  const status = running.ok ? await readIfThere(`/proc/${running.value[0]?.pid}/status`).catch(() => null) : null;
  const parent = /^PPid:\s+(\d+)$/m.exec(status ?? '')?.[1];
  const disk = parent === undefined ? null : await statfs(`/proc/${parent}/root${data}`).catch(() => null);
  return disk === null || hasFileSystem(disk, ['overlay']);
}

/** Records which linked files a program has changed in place on the copy. The snapshot then copies those. */
export async function noteEditedFiles(place: DataPlace, live: LiveData, signal: AbortSignal): Promise<void> {
  // An edit of a live file leaves its clones as they are.
  if (!(await readSeen(place.context, place.placement.target)).isClone)
    await copyOf(place, live, signal).copy.noteEdited();
}
