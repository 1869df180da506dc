import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { posix } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type { Digest } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { OciDescriptor } from '@idunn/release';
import { tarOf } from '@idunn/release/tar';
import { OCI_LAYER } from '../../runtime/containers/model.ts';

/** The first bytes of a layer that is compressed already, as Docker's containerd store saves it. */
const COMPRESSIONS: Readonly<Record<string, string>> = { '1f8b08': 'gzip', '28b52f': 'zstd' };
const MAGIC_BYTES = 3;
/** The fastest level, because a deployment waits for the compression and higher levels take several times as long. */
const GZIP = { level: 1, chunkSize: 262_144 } as const;

/** An entry at the absolute `path` of an image: the local file `from`, a symbolic link, or else a directory. */
export interface LayerFile {
  readonly path: string;
  readonly from?: string;
  readonly executable?: boolean;
  readonly link?: string;
}

/** Packs files as a reproducible tar. Root owns them, and every user may read them. */
export const layerOf = (files: readonly LayerFile[]): Readable =>
  tarOf(async (add) => {
    const made = new Set(['/']);
    const mtime = new Date(0);
    const addDirectory = async (path: string): Promise<void> => {
      if (made.has(path)) return;
      made.add(path);
      await addDirectory(posix.dirname(path));
      await add({ name: path.slice(1), type: 'directory', mode: 0o755, mtime });
    };
    for (const { path, from, executable, link } of files) {
      const header = { name: path.slice(1), mode: executable ? 0o755 : 0o644, mtime };
      await addDirectory(posix.dirname(path));
      if (link !== undefined) await add({ ...header, type: 'symlink', linkname: link });
      else if (from === undefined) await addDirectory(path);
      else await add({ ...header, size: (await stat(from)).size }, fileChunks(from));
    }
  });

/** Writes a layer to `file`, compressed. `read` is the digest of the source, which for a plain tar is its diff id. */
export async function writeLayer(
  source: AsyncIterable<unknown>,
  file: string,
  signal: AbortSignal,
): Promise<{ readonly blob: OciDescriptor; readonly read: Digest }> {
  const stream = Readable.from(source, { objectMode: false });
  let head = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    head = Buffer.concat([head, chunk]);
    if (head.length >= MAGIC_BYTES) break;
  }
  const compression = COMPRESSIONS[head.toString('hex', 0, MAGIC_BYTES)];
  const [read, written] = [createHash('sha256').update(head), createHash('sha256')];
  const packer = compression === undefined ? createGzip(GZIP) : new PassThrough();
  packer.write(head);
  const writing = pipeline(stream, packer, createWriteStream(file, { mode: 0o600 }), { signal });
  stream.on('data', (chunk: Buffer) => read.update(chunk));
  packer.on('data', (chunk: Buffer) => written.update(chunk));
  await writing;
  const mediaType = `${OCI_LAYER}+${compression ?? 'gzip'}`;
  const blob: OciDescriptor = { mediaType, digest: `sha256:${written.digest('hex')}`, size: (await stat(file)).size };
  return { blob, read: `sha256:${read.digest('hex')}` };
}
