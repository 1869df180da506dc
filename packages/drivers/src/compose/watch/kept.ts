// Saves what a replaced container wrote outside its volumes. The container itself cannot be kept: Compose would find it
// by its labels.

import { readdirSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestBytes, isErrno, messageOf, parseJsonOrNull } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { renameOrCopy } from '@idunn/kernel/programs';
import { loadUntar } from '@idunn/release';
import { isDirectory, makeDirectory, namesIn, placePrivate, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { boundDirectory, type InspectedContainer } from '../inspected.ts';
import { projectDirectory } from '../names.ts';
import { serviceOf } from './containers.ts';

/**
 * For each service, the files of this many newest containers are kept. So are those of one older container, the one
 * that ran longest, so that a few quick restarts do not push its data out.
 */
const NEWEST_KEPT = 2;
/**
 * Files are moved at no cost if they stay on Docker's file system. Otherwise they are copied while visitors wait, so
 * the copy has these limits.
 */
const COPY = { ms: 20_000, bytes: 1_024 ** 3 };
const NOTE = 'kept.json';

const keptNote = z.object({
  service: z.string(),
  places: z.array(z.string()),
  /** The paths at which the image has no files of its own. */
  whole: z.array(z.string()),
  atMs: z.number(),
  ranMs: z.number(),
});
/** `files` is the directory with the saved files. Inside it, they have the same paths as in the container. */
export type KeptFiles = z.infer<typeof keptNote> & { readonly files: string };

type Machine = Pick<ComposeContext, 'directories'>;
const keptDirectory = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'kept');

/** Lists the files that were saved from a target's containers, oldest first. */
export async function keptFiles(machine: Machine, target: string): Promise<KeptFiles[]> {
  const all = (await namesIn(keptDirectory(machine, target))).flatMap((name) => {
    const directory = join(keptDirectory(machine, target), name);
    const files = join(directory, 'files');
    const note = isDirectory(directory) && isDirectory(files) ? readOwnIfThere(join(directory, NOTE)) : null;
    const { data } = keptNote.safeParse(parseJsonOrNull(note ?? ''));
    return data === undefined ? [] : [{ ...data, files }];
  });
  return all.toSorted((a, b) => a.atMs - b.atMs);
}

/**
 * Picks which of a service's saved containers to delete. `kept` is sorted oldest first. The last `NEWEST_KEPT` stay,
 * and so does the longest-running one of the rest.
 */
export const surplusOf = (kept: readonly KeptFiles[]): KeptFiles[] =>
  kept
    .slice(0, -NEWEST_KEPT)
    .toSorted((a, b) => b.ranMs - a.ranMs)
    .slice(1);

/** Saves the paths in `places` from a stopped container. `layers` lists its overlay's directories, if known. */
export async function keepFiles(
  context: ComposeContext,
  target: string,
  container: InspectedContainer,
  { places, layers }: { readonly places: readonly string[]; readonly layers: readonly string[] },
): Promise<void> {
  const [upper, ...lower] = layers;
  const whole =
    lower.length === 0 ? [] : places.filter((place) => !lower.some((layer) => hasFiles(join(layer, place))));
  const [service, atMs] = [serviceOf(container), context.clock.wallMs()];
  const ranMs = atMs - (Date.parse(container.Created) || atMs);
  const files = await beginSet(context, target, container.Id, { service, places: [...places], whole, atMs, ranMs });
  const signal = AbortSignal.timeout(COPY.ms);
  for (const place of places) {
    const to = join(files, place);
    try {
      await makeDirectory(dirname(to));
      if (upper === undefined) await download(context, container, place, { to, beside: dirname(files) }, signal);
      else await renameOrCopy(join(upper, place), to, signal);
    } catch (error) {
      const why = signal.aborted ? `the copy took more than ${COPY.ms / 1_000} s` : messageOf(error);
      context.warn(`Not all of ${place} in the container ${service} could be saved: ${why}`, target);
    }
  }
  context.warn(`The container ${service} wrote ${places.join(', ')} outside its volumes. See ${files}.`, target);
  forgetSurplus(context, target, service).catch((error: unknown) => context.warn(messageOf(error), target));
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
    const to = join(await beginSet(context, target, digestBytes(directory).slice(7), note), place);
    await makeDirectory(dirname(to));
    await renameOrCopy(directory, to, AbortSignal.timeout(COPY.ms));
    await removeTree(directory);
    context.warn(`${about} was moved to ${to}.`, target);
  } catch (error) {
    context.warn(`${about} stays in ${directory}: ${messageOf(error)}`, target);
  }
}

/** Returns the directory for a new set of files. Its note comes first, so that they are found after a crash. */
async function beginSet(machine: Machine, target: string, id: string, note: z.infer<typeof keptNote>): Promise<string> {
  const time = new Date(note.atMs).toISOString().replaceAll(/[-:]|\..*/g, '');
  const name = `${note.service.replaceAll(/[^\w-]/g, '_')}-${time}-${id.slice(0, 6)}`;
  const files = join(keptDirectory(machine, target), name, 'files');
  await makeDirectory(files);
  await placePrivate(join(dirname(files), NOTE), JSON.stringify(note));
  return files;
}

/** Whether a directory has files, apart from placeholders such as `.gitkeep`. */
export function hasFiles(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => !name.startsWith('.git') && name !== '.keep');
  } catch (error) {
    return !isErrno(error, 'ENOENT');
  }
}

/**
 * Docker mounts a container's volumes for a download. If one fails, as after an undo has taken its directory away,
 * Docker never releases the others. They would then still show today's directory after a later restore.
 */
async function checkMountable(engine: ComposeContext['engine'], { Mounts }: InspectedContainer): Promise<void> {
  for (const { Name, Destination } of Mounts ?? []) {
    const bound = Name === undefined ? null : await boundDirectory(engine, Name);
    if (bound?.ok === false) throw new Error(bound.refusal.reason);
    if (bound?.value && !isDirectory(bound.value)) throw new Error(`its volume at ${Destination} is gone`);
  }
}

async function download(
  { engine, ids }: ComposeContext,
  container: InspectedContainer,
  place: string,
  { to, beside }: { readonly to: string; readonly beside: string },
  signal: AbortSignal,
): Promise<void> {
  await checkMountable(engine, container);
  const [untar, top] = [await loadUntar(), join(beside, ids.fresh('copy'))];
  const copied = await engine.archive(container.Id, place, signal, (tar) => untar(tar, top, COPY.bytes, signal));
  // Keep whatever was copied, even after a failure.
  for (const name of await namesIn(top)) await rename(join(top, name), to);
  await removeTree(top);
  if (!copied.ok) throw new Error(copied.refusal.reason);
}

async function forgetSurplus(context: ComposeContext, target: string, service: string): Promise<void> {
  const kept = (await keptFiles(context, target)).filter((one) => one.service === service);
  for (const { files, places } of surplusOf(kept)) {
    await removeTree(dirname(files));
    context.warn(`${files} was deleted, with ${places.join(', ')}, for newer files. A volume would keep that.`, target);
  }
}
