// Downloads files from a project's containers. Every such download goes through `archivesIn`.
import { createWriteStream } from 'node:fs';
import { dirname, posix } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { freeBytesAtSync, isWithin, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { tarEntries, tarOf } from '@idunn/release/tar';
import { isDirectory } from '@idunn/system/files';
import type { ContainerEngine } from '../runtime/containers/engine.ts';
import { SPARE_BYTES } from './data/room.ts';
import { inspect } from './inspected.ts';
import { boundDirectory } from './volume.ts';

type ReadTar = (tar: Readable) => Promise<unknown>;

/** Gives `read` the tar stream of a path, unless nothing is there. Each entry begins with the path's last name. */
export type Archives = (path: string, signal: AbortSignal, read: ReadTar) => Promise<Outcome<unknown>>;

/**
 * Docker mounts a container's volumes for an archive. If one fails, as after an undo has taken its directory away,
 * Docker never releases the others, and they would still show today's directory after a later restore. Such a
 * container is exported instead. That takes longer, and mounts no volume.
 */
export const archivesIn =
  (engine: ContainerEngine, id: string): Archives =>
  async (path, signal, read) => {
    const found = await inspect(engine, id);
    if (!found.ok) return found;
    const mounts = found.value?.Mounts ?? [];
    for (const { Name, Destination } of mounts) {
      const bound = await boundDirectory(engine, Name);
      if (!bound.ok) return bound;
      if (bound.value === null || isDirectory(bound.value)) continue;
      if (!mounts.some((mount) => isWithin(path, mount.Destination)))
        return exportContainer(engine, id, signal, (tar) => read(partOf(tar, path, signal)));
      const reason = `Docker cannot read ${path}, because the container’s volume at ${Destination} is gone.`;
      return refused(refusal('container-engine-refused', reason));
    }
    return engine.archive(id, path, signal, read);
  };

/** Gives `read` all files of a container, with those of its image and without its mounts. */
export async function exportContainer(
  engine: ContainerEngine,
  id: string,
  signal: AbortSignal,
  read: ReadTar,
): Promise<Outcome<unknown>> {
  const exported = await engine.download(`/containers/${id}/export`, signal, async (tar) => void (await read(tar)));
  return exported.ok ? ok('exported') : exported;
}

/** The entries of an export that lie at `path`, with the names that they have in that path's archive. */
const partOf = (exported: Readable, path: string, signal: AbortSignal): Readable =>
  tarOf(async (add) => {
    const renamed = (name: string): string => posix.relative(posix.dirname(path), posix.resolve('/', name));
    for await (const entry of tarEntries(exported, signal)) {
      const { name, type, linkname } = entry.header;
      if (!isWithin(posix.resolve('/', name), path)) continue;
      const link = type === 'link' && { linkname: renamed(linkname ?? '') };
      await add({ ...entry.header, name: renamed(name), ...link }, type === 'file' ? entry : '');
    }
  });

/** How much a download into this directory may take. */
export const roomAt = (directory: string): number => freeBytesAtSync(directory) - SPARE_BYTES;

/** Writes a tar stream to a file. Throws before the disk is full. */
export async function saveArchive(tar: Readable, file: string): Promise<void> {
  let roomBytes = roomAt(dirname(file));
  async function* withinRoom(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      if ((roomBytes -= chunk.length) < 0) throw new Error(`${dirname(file)} has no room for the files`);
      yield chunk;
    }
  }
  await pipeline(tar, withinRoom, createWriteStream(file, { mode: 0o600, flush: true }));
}
