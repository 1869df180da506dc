import { createReadStream } from 'node:fs';
import { lstat, readdir, readlink, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline as piped, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { type Pack, pack } from 'tar-stream';

export interface LocalArtifact {
  /** `null` for a directory, which is packed while it is sent. */
  readonly bytes: number | null;
  readonly content: () => AsyncIterable<Buffer>;
}

/** Returns a file as it is, or a directory as a tar archive. Throws if the path does not exist. */
export async function artifactFile(path: string): Promise<LocalArtifact> {
  const stats = await stat(path);
  if (stats.isDirectory()) return { bytes: null, content: () => packed(path) };
  return { bytes: stats.isFile() ? stats.size : null, content: () => createReadStream(path) };
}

/** Omits times, owners and directory order, so that the same files always have the same digest. */
function packed(directory: string): AsyncIterable<Buffer> {
  const tar = pack();
  add(tar, directory, '.').then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  );
  return piped(Readable.from(tar), createGzip(), () => {});
}

async function add(tar: Pack, top: string, name: string): Promise<void> {
  const path = join(top, name);
  const stats = await (name === '.' ? stat : lstat)(path);
  const header = { name, mtime: new Date(0), mode: (stats.mode & 0o100) === 0 ? 0o644 : 0o755 };
  if (stats.isFile()) return pipeline(createReadStream(path), tar.entry({ ...header, size: stats.size }));
  if (stats.isSymbolicLink()) return void tar.entry({ ...header, type: 'symlink', linkname: await readlink(path) });
  if (!stats.isDirectory()) throw new Error(`${path} is neither a file, a directory nor a link`);
  tar.entry({ ...header, type: 'directory' });
  // Leave out `.git`, because a work tree's history may hold the credentials of a CI job.
  const names = (await readdir(path)).filter((entry) => entry !== '.git');
  for (const below of names.toSorted()) await add(tar, top, `${name}/${below}`);
}
