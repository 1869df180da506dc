// The sets of files that were saved from a project's removed containers, in `kept/` of the project's directory.

import { dirname, join } from 'node:path';
import { consentToDrop, isWithin, type Outcome, ok, parseJsonOrNull } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isDirectory, makeDirectory, namesIn, placePrivate, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';

/**
 * For each service, the files of this many newest containers are kept. So are those of one older container, the one
 * that ran longest, so that a few quick restarts do not push its data out.
 */
const NEWEST_KEPT = 2;
const NOTE = 'kept.json';

const keptNote = z.object({
  service: z.string(),
  places: z.array(z.string()),
  /** The paths at which the image has no files of its own. */
  whole: z.array(z.string()),
  atMs: z.number(),
  ranMs: z.number(),
  /** The paths with data that went into no volume. `/` if the container could not be searched. */
  data: z.array(z.string()).exactOptional(),
  /** Some of that data could not be saved, or is still being saved. */
  isPartial: z.boolean().exactOptional(),
  /** The image in Docker that has what could not be saved here. */
  image: z.string().exactOptional(),
  /** The directory on Docker's disk that has it, if Docker made no image. */
  layer: z
    .string()
    .regex(/\/idunn-kept-\w+$/)
    .exactOptional(),
});
export type KeptNote = z.infer<typeof keptNote>;
/** `files` is the directory with the saved files. Inside it, they have the same paths as in the container. */
export type KeptFiles = KeptNote & { readonly files: string };

type Machine = Pick<ComposeContext, 'directories'>;
const keptDirectory = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'kept');

/** The sets whose notes the disk has not taken yet, by their `files`. Their incident must open all the same. */
const unwritten = new Map<string, KeptFiles>();
const unwrittenOf = (machine: Machine, target: string): KeptFiles[] =>
  [...unwritten.values()].filter(({ files }) => isWithin(files, keptDirectory(machine, target)));

/** Lists the files that were saved from a target's containers, oldest first. */
export async function keptFiles(machine: Machine, target: string): Promise<KeptFiles[]> {
  const all = (await namesIn(keptDirectory(machine, target))).flatMap((name) => {
    const directory = join(keptDirectory(machine, target), name);
    const files = join(directory, 'files');
    const note = isDirectory(directory) && isDirectory(files) ? readOwnIfThere(join(directory, NOTE)) : null;
    const { data } = keptNote.safeParse(parseJsonOrNull(note ?? ''));
    return data === undefined || unwritten.has(files) ? [] : [{ ...data, files }];
  });
  return [...all, ...unwrittenOf(machine, target)].toSorted((a, b) => a.atMs - b.atMs);
}

function setOf(machine: Machine, target: string, id: string, note: KeptNote): KeptFiles {
  const time = new Date(note.atMs).toISOString().replaceAll(/[-:]|\..*/g, '');
  const name = `${note.service.replaceAll(/[^\w-]/g, '_')}-${time}-${id.slice(0, 6)}`;
  return { ...note, files: join(keptDirectory(machine, target), name, 'files') };
}

async function writeSet({ files, ...note }: KeptFiles): Promise<string> {
  await makeDirectory(files);
  await placePrivate(join(dirname(files), NOTE), JSON.stringify(note));
  unwritten.delete(files);
  return files;
}

/** Returns the directory for a set's files. Call it before they are saved, so that they are found after a crash. */
export const noteSet = (machine: Machine, target: string, id: string, note: KeptNote): Promise<string> =>
  writeSet(setOf(machine, target, id, note));

/** Like `noteSet`, but a note that the disk does not take stays in memory until `tidyKept` can write it. */
export async function noteSetOrRemember(machine: Machine, target: string, id: string, note: KeptNote): Promise<string> {
  const set = setOf(machine, target, id, note);
  await writeSet(set).catch(() => unwritten.set(set.files, set));
  return set.files;
}

/** Deletes a set, with what it has in Docker. */
export async function dropSet(
  { engine }: Pick<ComposeContext, 'engine'>,
  { files, image, layer }: KeptFiles,
): Promise<void> {
  if (image !== undefined) await send(engine, { method: 'DELETE', path: `/images/${image}`, allow: [404] });
  if (layer !== undefined) await removeTree(layer);
  unwritten.delete(files);
  await removeTree(dirname(files));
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

/** Data that was saved from a container, and whose loss nobody has accepted. */
export interface SetAsideData {
  readonly service: string;
  readonly paths: readonly string[];
  readonly savedIn: string;
  readonly isPartial: boolean;
  readonly image?: string;
  readonly layer?: string;
}

/**
 * Deletes the surplus sets. One with data is never surplus, unless `accepted` has the consents to drop that data.
 * Returns those sets, which only a person deletes.
 */
export async function tidyKept(
  context: Pick<ComposeContext, 'directories' | 'engine' | 'warn'>,
  target: string,
  accepted: readonly string[] | 'all',
): Promise<Outcome<readonly SetAsideData[]>> {
  for (const set of unwrittenOf(context, target)) await writeSet(set).catch(() => null);
  const wantedIn = ({ service, data = [] }: KeptFiles): readonly string[] =>
    accepted === 'all' ? [] : data.filter((path) => !accepted.includes(consentToDrop(service, path)));
  const { wanted = [], spare = [] } = Object.groupBy(await keptFiles(context, target), (set) =>
    wantedIn(set).length > 0 ? 'wanted' : 'spare',
  );
  for (const set of [...Map.groupBy(spare, ({ service }) => service).values()].flatMap(surplusOf)) {
    const { files, places } = set;
    await dropSet(context, set);
    context.warn(`${files} was deleted, with ${places.join(', ')}, for newer files. A volume would keep that.`, target);
  }
  return ok(
    wanted.map((set) => ({
      service: set.service,
      paths: wantedIn(set),
      savedIn: set.files,
      isPartial: set.isPartial === true,
      ...(set.image !== undefined && { image: set.image }),
      ...(set.layer !== undefined && { layer: set.layer }),
    })),
  );
}
