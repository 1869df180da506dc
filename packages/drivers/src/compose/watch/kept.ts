// Saves what a replaced container wrote outside its volumes. The container itself cannot be kept: Compose would find it
// by its labels.

import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestBytes, isErrno, isWithin, messageOf, type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { copyTree } from '@idunn/kernel/programs';
import { loadUntar } from '@idunn/release';
import { diskUsage } from '@idunn/system';
import { makeDirectory, namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { archivesIn, exportContainer, roomAt, saveArchive } from '../download.ts';
import type { InspectedContainer } from '../inspected.ts';
import { serviceOf } from './containers.ts';
import { keepInDocker } from './kept-in-docker.ts';
import { dropSet, type KeptFiles, noteSet, noteSetOrRemember } from './kept-sets.ts';
import { hasFiles } from './layer.ts';

/**
 * Files are moved at no cost if they stay on Docker's file system. Otherwise they are copied while visitors wait, so
 * the copy has a time limit. Data is worth a longer wait.
 */
const COPY_MS = { data: 300_000, other: 20_000 };
const OTHER_DOWNLOAD_BYTES = 1_024 ** 3;
/** Holds all files of a container that could not be searched. */
const EXPORT = 'container.tar';

interface Writes {
  /** The paths to save. `/` stands for the whole container. */
  readonly places: readonly string[];
  /** Where data lies among them that is in no volume. */
  readonly data: readonly string[];
  /** The directories of the container's overlay, if they are known and not mounted. */
  readonly layers: readonly string[];
}

/** Saves the files of a container that is about to be removed. Refused if its data is saved nowhere: it must stay. */
export async function keepFiles(
  context: ComposeContext,
  target: string,
  container: InspectedContainer,
  { places, data, layers: [upper, ...lower] }: Writes,
): Promise<Outcome<'saved'>> {
  const whole =
    lower.length === 0 ? [] : places.filter((place) => !lower.some((layer) => hasFiles(join(layer, place))));
  const [service, atMs] = [serviceOf(container), context.clock.wallMs()];
  const ranMs = atMs - (Date.parse(container.Created) || atMs);
  const note = { service, places: [...places], whole, atMs, ranMs, data: [...data] };
  const files = await noteSetOrRemember(context, target, container.Id, { ...note, isPartial: data.length > 0 });

  async function save(place: string, signal: AbortSignal, limitBytes = Number.POSITIVE_INFINITY): Promise<boolean> {
    try {
      if (place === '/') await saveExport(context, container.Id, join(files, EXPORT), signal);
      else if (upper === undefined) await download(context, container.Id, place, { files, limitBytes }, signal);
      else await move(join(upper, place), join(files, place), signal);
      return true;
    } catch (error) {
      const why = signal.aborted ? 'the copy took too long' : messageOf(error);
      context.warn(`Not all of ${place} in the container ${service} could be saved: ${why}`, target);
      return false;
    }
  }

  const withData = places.filter((place) => data.some((path) => path === '/' || isWithin(path, place)));
  const [saved, forData] = [[] as boolean[], AbortSignal.timeout(COPY_MS.data)];
  for (const place of withData) saved.push(await save(place, forData));
  const inDocker = saved.every(Boolean)
    ? null
    : await keepInDocker(context, container, upper, AbortSignal.timeout(COPY_MS.data));
  if (inDocker?.ok === false) {
    await giveBack(context, { ...note, files }, upper).catch((error) => context.warn(messageOf(error), target));
    return inDocker;
  }
  const rest = inDocker === null ? {} : { isPartial: true, ...inDocker.value };
  if (data.length > 0) await noteSetOrRemember(context, target, container.Id, { ...note, ...rest });
  const forOthers = AbortSignal.timeout(COPY_MS.other);
  for (const place of places.filter((one) => !withData.includes(one)))
    await save(place, forOthers, OTHER_DOWNLOAD_BYTES);
  context.warn(`The container ${service} wrote ${places.join(', ')} outside its volumes. See ${files}.`, target);
  return ok('saved');
}

/** Gives a container that stays its moved files back, and deletes their set. If that fails, the set stays. */
async function giveBack(context: ComposeContext, set: KeptFiles, upper: string | undefined): Promise<void> {
  for (const place of set.places) {
    const saved = join(set.files, place);
    if (upper !== undefined && existsSync(saved) && !existsSync(join(upper, place)))
      await rename(saved, join(upper, place));
  }
  await dropSet(context, set);
}

/** Moves the volume of a failed version out of the data. If that fails, the volume stays. */
export async function keepVolume(
  context: ComposeContext,
  target: string,
  { service, place, directory }: Readonly<Record<'service' | 'place' | 'directory', string>>,
): Promise<void> {
  const about = `The failed version's volume at ${place} of ${service}`;
  try {
    const note = { service, places: [place], whole: [], atMs: context.clock.wallMs(), ranMs: 0 };
    const to = join(await noteSet(context, target, digestBytes(directory).slice(7), note), place);
    await move(directory, to, AbortSignal.timeout(COPY_MS.other));
    await removeTree(directory);
    context.warn(`${about} was moved to ${to}.`, target);
  } catch (error) {
    context.warn(`${about} stays in ${directory}: ${messageOf(error)}`, target);
  }
}

/** Between two disks it copies, unless that would fill the disk, and leaves the original. */
async function move(from: string, to: string, signal: AbortSignal): Promise<void> {
  await makeDirectory(dirname(to));
  try {
    await rename(from, to);
  } catch (error) {
    // A database need not have its side files.
    if (!existsSync(from)) return;
    if (!isErrno(error, 'EXDEV')) throw error;
    if (((await diskUsage(from, signal)) ?? 0) > roomAt(dirname(to)))
      throw new Error(`${dirname(to)} has no room for the files`, { cause: error });
    await copyTree(from, to, signal);
  }
}

async function download(
  { engine, ids }: ComposeContext,
  id: string,
  place: string,
  { files, limitBytes }: { readonly files: string; readonly limitBytes: number },
  signal: AbortSignal,
): Promise<void> {
  const [untar, top, to] = [await loadUntar(), join(dirname(files), ids.fresh('copy')), join(files, place)];
  await makeDirectory(dirname(to));
  const copied = await archivesIn(engine, id)(place, signal, (tar) =>
    untar(tar, top, Math.min(limitBytes, roomAt(files)), signal),
  );
  // Keep whatever was copied, even after a failure.
  for (const name of await namesIn(top)) await rename(join(top, name), to);
  await removeTree(top);
  if (!copied.ok) throw new Error(copied.refusal.reason);
}

async function saveExport({ engine }: ComposeContext, id: string, file: string, signal: AbortSignal): Promise<void> {
  const saved = await exportContainer(engine, id, signal, (tar) => saveArchive(tar, file));
  if (!saved.ok) throw new Error(saved.refusal.reason);
}
