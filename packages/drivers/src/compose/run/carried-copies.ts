// Keeps a copy of the files that a deployment carries into a new volume. Their container is removed before the new
// version has started, and the snapshot lacks that volume. So the copy lies outside the data, where no undo reaches it.
import { createWriteStream, existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { digestBytes, freeBytesAtSync, messageOf, type Outcome, ok, parseJsonOrNull, syncToDisk } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { tarEntries, tarOf } from '@idunn/release/tar';
import { DRAFT, makeDirectory, namesIn, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { SPARE_BYTES } from '../data/room.ts';
import { projectDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { isAtOrBelow, type LayerData } from '../watch/layer-data.ts';
import type { ProjectContainer } from './engine-api.ts';
import { pathInData, writeStored } from './stored.ts';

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

/** What reads a path of a container as a tar stream. */
export type Archives = Pick<ComposeContext['engine'], 'archive'>;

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
const archiveIn = (directory: string, path: string): string => join(directory, `${nameFor(path)}.tar`);
const writeNote = ({ directory, ...note }: CarriedCopy): Promise<void> =>
  writeStored(join(directory, NOTE), note, { isCopy: false });

/** None for a copy of the project, or for its extra containers. */
export async function carriedCopies(
  context: ComposeContext,
  { target, placement, suffix }: RunnableProject,
): Promise<readonly CarriedCopy[]> {
  const copies: CarriedCopy[] = [];
  for (const name of placement.isCopy || suffix !== undefined ? [] : await namesIn(copiesIn(context, target))) {
    const directory = join(copiesIn(context, target), name);
    const text = name.endsWith(DRAFT) ? null : await readIfThere(join(directory, NOTE));
    const { data } = noteSchema.safeParse(parseJsonOrNull(text ?? ''));
    if (data !== undefined) copies.push({ ...data, directory });
  }
  return copies;
}

/** Replaces an earlier copy of the same files. */
export async function saveCopy(
  context: ComposeContext,
  target: string,
  carried: Omit<CarriedNote, 'hasServed'>,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { service, slot, container, from } = carried;
  const directory = join(copiesIn(context, target), nameFor(`${service}\0${slot}\0${from.path}`));
  const draft = directory + DRAFT;
  await removeTree(draft);
  await makeDirectory(draft);
  await using _ = { [Symbol.asyncDispose]: () => removeTree(draft) };
  let roomBytes = freeBytesAtSync(draft) - SPARE_BYTES;
  async function* withinRoom(tar: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of tar) {
      if ((roomBytes -= chunk.length) < 0) throw new Error(`${draft} has no room for a copy of ${from.path}`);
      yield chunk;
    }
  }
  for (const path of withSideFiles(from)) {
    const saved = await context.engine.archive(container, path, signal, (tar) =>
      pipeline(tar, withinRoom, createWriteStream(archiveIn(draft, path), { mode: 0o600, flush: true })),
    );
    if (!saved.ok) return saved;
  }
  await writeNote({ ...carried, hasServed: false, directory: draft });
  await removeTree(directory);
  await rename(draft, directory);
  for (const above of [copiesIn(context, target), projectDirectory(context, target)]) await syncToDisk(above);
  return ok('saved');
}

/** Reads a copy as if it were its container. */
export const archivesOf = ({ directory }: CarriedCopy): Archives => ({
  async archive(_container, path, _signal, read) {
    const file = archiveIn(directory, path);
    return ok(existsSync(file) ? await read(Readable.from(fileChunks(file))) : 'nothing there');
  },
});

/** Writes a copy into a container that has not started yet. A failure only warns, so that the site comes back. */
export async function giveBack(
  context: ComposeContext,
  target: string,
  copy: CarriedCopy,
  { id, mounts }: ProjectContainer,
  signal: AbortSignal,
): Promise<void> {
  const { service, from, directory } = copy;
  const inContainer = (name: string): string => posix.join(posix.dirname(from.path), name);
  const archives = withSideFiles(from).map((path) => archiveIn(directory, path));
  // With whole paths as names, Docker creates the missing parents.
  const body = tarOf(async (add) => {
    for (const file of archives.filter((one) => existsSync(one)))
      for await (const entry of tarEntries(fileChunks(file), signal)) {
        const { name, type, linkname } = entry.header;
        // Docker's archive includes what is mounted below the path, and that may be newer by now.
        if (mounts.some((mount) => isAtOrBelow(mount, inContainer(name)))) continue;
        const link = type === 'link' && { linkname: inContainer(linkname ?? '').slice(1) };
        await add({ ...entry.header, name: inContainer(name).slice(1), ...link }, type === 'file' ? entry : '');
      }
  });
  const warn = (why: string): void =>
    context.warn(`The container ${service} starts without ${from.path}, which is in ${directory}: ${why}`, target);
  const request = { method: 'PUT', path: `/containers/${id}/archive`, query: { path: '/' }, body, signal } as const;
  const written = await send(context.engine, request);
  if (written.ok) await writeNote({ ...copy, container: id }).catch((error: unknown) => warn(messageOf(error)));
  else warn(written.refusal.reason);
}

export const forgetCopy = ({ directory }: CarriedCopy): Promise<unknown> => removeTree(directory);

/** Call it when a start has succeeded. Each copy's files are then a container's own again, or in a volume. */
export async function settleCopies(
  context: ComposeContext,
  project: RunnableProject,
  containers: readonly ProjectContainer[],
): Promise<void> {
  for (const copy of await carriedCopies(context, project)) {
    const own = containers.filter(({ service, hasRun }) => service === copy.service && hasRun);
    if (own.some(({ id }) => id === copy.container)) await forgetCopy(copy);
    else if (!copy.hasServed && own.some(({ mounts }) => mounts.includes(volumeFor(copy.from))))
      await writeNote({ ...copy, hasServed: true });
  }
}
