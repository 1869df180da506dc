// Keeps a copy of the files that a deployment carries into a new volume. Their container is removed before the new
// version has started, and the snapshot lacks that volume. So the copy lies outside the data, where no undo reaches it.
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { digestBytes, type Outcome, ok, parseJsonOrNull, syncToDisk } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { DRAFT, makeDirectory, namesIn, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { type Archives, archivesIn, saveArchive } from '../download.ts';
import { projectDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import type { LayerData } from '../watch/data-rules.ts';
import { noteSet } from '../watch/kept-sets.ts';
import { pathInData, readLedger, writeStored } from './stored.ts';

const NOTE = 'carried.json';

const noteSchema = z.object({
  service: z.string(),
  slot: z.int(),
  /** The id of the container that last had the files as its own. */
  container: z.string(),
  from: z.object({ path: z.string(), isFile: z.boolean() }),
  /** The volume's directory, relative to the data directory. */
  path: pathInData,
  /** A version has come up with the volume, which may hold newer writes since. */
  hasServed: z.boolean(),
});
type CarriedNote = z.infer<typeof noteSchema>;
export type CarriedCopy = CarriedNote & { readonly directory: string };

/** A volume at this path starts with the file, which no volume at its own directory could keep. */
export const volumeForFile = (path: string): string => `${path}.d`;

/** Where a container mounts the volume that gets these files. */
export const volumeFor = ({ path, isFile }: LayerData): string => (isFile ? volumeForFile(path) : path);

/** SQLite keeps its newest writes in files beside the database. */
export const withSideFiles = ({ path, isFile }: LayerData): readonly string[] =>
  isFile ? [path, `${path}-wal`, `${path}-journal`] : [path];

const copiesIn = (context: ComposeContext, target: string): string =>
  join(projectDirectory(context, target), 'carried');
const nameFor = (text: string): string => digestBytes(text).slice(7, 23);
export const archiveIn = (directory: string, path: string): string => join(directory, `${nameFor(path)}.tar`);
export const writeNote = ({ directory, ...note }: CarriedCopy): Promise<void> =>
  writeStored(join(directory, NOTE), note, { isCopy: false });

async function copyIn(directory: string): Promise<CarriedCopy | undefined> {
  const { data } = noteSchema.safeParse(parseJsonOrNull((await readIfThere(join(directory, NOTE))) ?? ''));
  return data && { ...data, directory };
}

/** None for a copy of the project, or for its extra containers. */
export async function carriedCopies(
  context: ComposeContext,
  { target, placement, suffix }: RunnableProject,
): Promise<readonly CarriedCopy[]> {
  const names = placement.isCopy || suffix !== undefined ? [] : await namesIn(copiesIn(context, target));
  const whole = names.filter((name) => !name.endsWith(DRAFT));
  const copies = await Promise.all(whole.map((name) => copyIn(join(copiesIn(context, target), name))));
  return copies.filter((copy) => copy !== undefined);
}

/** Replaces an earlier copy of the same container's files. One that this container never got is set aside. */
export async function saveCopy(
  context: ComposeContext,
  target: string,
  carried: Omit<CarriedNote, 'hasServed'>,
  signal: AbortSignal,
): Promise<Outcome<CarriedCopy>> {
  const { service, slot, container, from } = carried;
  const directory = join(copiesIn(context, target), nameFor(`${service}\0${slot}\0${from.path}`));
  const [draft, archives] = [directory + DRAFT, archivesIn(context.engine, container)];
  await removeTree(draft);
  await makeDirectory(draft);
  await using _ = { [Symbol.asyncDispose]: () => removeTree(draft) };
  for (const path of withSideFiles(from)) {
    const saved = await archives(path, signal, (tar) => saveArchive(tar, archiveIn(draft, path)));
    if (!saved.ok) return saved;
  }
  await writeNote({ ...carried, hasServed: false, directory: draft });
  const earlier = await copyIn(directory);
  if (earlier !== undefined && earlier.container !== container) await setCopyAside(context, target, earlier);
  await removeTree(directory);
  await rename(draft, directory);
  for (const above of [copiesIn(context, target), projectDirectory(context, target)]) await syncToDisk(above);
  return ok({ ...carried, hasServed: false, directory });
}

/** Reads a copy as if it were its container. */
export const archivesOf =
  ({ directory }: CarriedCopy): Archives =>
  async (path, _signal, read) => {
    const file = archiveIn(directory, path);
    return ok(existsSync(file) ? await read(Readable.from(fileChunks(file))) : 'nothing there');
  };

export const forgetCopy = ({ directory }: CarriedCopy): Promise<unknown> => removeTree(directory);

/** Whether a version has served with the copy's volume, and no undo has taken that volume away since. */
export const isOutdated = async ({ placement }: RunnableProject, { hasServed, path }: CarriedCopy): Promise<boolean> =>
  hasServed && (await readLedger(placement)).volumes.includes(path);

/** Moves a copy that no container has got back to the saved files, where it stays until a person deletes it. */
export async function setCopyAside(context: ComposeContext, target: string, copy: CarriedCopy): Promise<void> {
  const { service, from, directory } = copy;
  const note = {
    service,
    places: [`${from.path}.tar`],
    whole: [],
    atMs: context.clock.wallMs(),
    ranMs: 0,
    data: [from.path],
  };
  const files = await noteSet(context, target, basename(directory), note);
  for (const path of withSideFiles(from).filter((one) => existsSync(archiveIn(directory, one)))) {
    const to = join(files, `${path}.tar`);
    await makeDirectory(dirname(to));
    await rename(archiveIn(directory, path), to);
    await syncToDisk(dirname(to));
  }
  await forgetCopy(copy);
}
