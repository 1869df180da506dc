import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type Pack, pack } from 'tar-stream';

/** The time that npm gives every file. With it, one build always gives the same archive. */
const MODIFIED = new Date('1985-10-26T08:15:00Z');
const CHUNK_BYTES = 4_194_304;

/** The files at or below these names, relative to `root` and sorted. A missing name is left out. */
export async function filesIn(root: string, names: readonly string[]): Promise<string[]> {
  const listings = names.toSorted().map(async (name) => {
    const status = await stat(join(root, name)).catch(() => null);
    if (status?.isDirectory() !== true) return status === null ? [] : [name];
    const inside = (await readdir(join(root, name))).map((entry) => `${name}/${entry}`);
    return filesIn(root, inside);
  });
  return (await Promise.all(listings)).flat();
}

/**
 * Packs files, given as name and path, below `package/`, so npm can install the result too. Each chunk becomes a gzip
 * member of its own, which lets four threads compress at once.
 */
export function gzippedTar(files: ReadonlyMap<string, string>): Readable {
  const tar = pack();
  addFiles(tar, files).catch((error: Error) => tar.destroy(error));
  return Readable.from(tar).map((chunk: Buffer) => promisify(gzip)(chunk, { level: 3 }), { concurrency: 4 });
}

async function addFiles(tar: Pack, files: ReadonlyMap<string, string>): Promise<void> {
  for (const [name, path] of files) {
    const { size, mode } = await stat(path);
    const entry = tar.entry({ name: `package/${name}`, size, mode: mode & 0o100 ? 0o755 : 0o644, mtime: MODIFIED });
    await pipeline(createReadStream(path, { highWaterMark: CHUNK_BYTES }), entry);
  }
  tar.finalize();
}
