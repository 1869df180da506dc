// The digests by which a part's index knows a project's files. They also cover the owner and the extended attributes,
// which a fingerprint lacks.
import { createHash, type Hash } from 'node:crypto';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { ByteReader } from '../backups/parts/deltas/byte-reader.ts';
import { blockDigests, DIGESTS_ENDING } from '../backups/parts/deltas/digests.ts';
import { BLOCK_BYTES, CHUNK_BYTES } from '../backups/parts/deltas/format.ts';
import { type PartManifest, partManifestSchema } from '../backups/parts/layout.ts';
import { readTar } from '../backups/read-tar.ts';
import { metadataIn } from './headers.ts';
import type { Metadata } from './metadata.ts';
import { CHECK_ONLY } from './pack.ts';

/** A smaller file is packed whole whenever it changes. */
export const DELTA_FROM_BYTES = 16 * BLOCK_BYTES;

const chunkBuffer = Buffer.allocUnsafe(CHUNK_BYTES);

const hashOf = ({ uid, gid, attributes }: Metadata): Hash =>
  createHash('sha256').update(JSON.stringify([uid, gid, [...attributes]]));

/** The digest of a file that has no digests of blocks. */
export function digestOfContent(metadata: Metadata, chunks: Iterable<Uint8Array>): string {
  const hash = hashOf(metadata);
  for (const chunk of chunks) hash.update(chunk);
  return hash.digest('base64url');
}

/** The digest of a file that has them. The prefix keeps it from equalling any of the other kind. */
export const digestOfBlocks = (metadata: Metadata, digests: Buffer): string =>
  `blocks:${hashOf(metadata).update(digests).digest('base64url')}`;

/** A file as a part holds it. */
export interface PackedFile {
  readonly size: number;
  /** The end of its entry in the index. */
  readonly digests: readonly [digest: string, blocksAt?: number];
}

/**
 * Verifies a new part, and returns its files by path. It writes the digests of the large files' blocks beside the part.
 * They need no sync, because whoever reads them compares them with the index.
 */
export async function digestPart(part: string): Promise<PartManifest & { files: ReadonlyMap<string, PackedFile> }> {
  using opened = new DisposableStack();
  const beside = opened.adopt(openSync(`${part}${DIGESTS_ENDING}`, 'wx', 0o600), closeSync);
  const files = new Map<string, PackedFile>();
  let blocksAt = 0;
  const manifest = await readTar<PartManifest>(part, partManifestSchema, {
    ...CHECK_ONLY,
    async entry({ path, size }, details, chunks) {
      if (size < DELTA_FROM_BYTES) {
        files.set(path, { size, digests: [digestOfContent(metadataIn(details), [await buffer(chunks)])] });
        return;
      }
      const digests = await blockDigestsIn(chunks);
      writeFileSync(beside, digests);
      files.set(path, { size, digests: [digestOfBlocks(metadataIn(details), digests), blocksAt] });
      blocksAt += digests.length;
    },
  });
  return { ...manifest, files };
}

async function blockDigestsIn(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  await using reader = new ByteReader(chunks);
  const digests: Buffer[] = [];
  for (let length = await reader.fill(chunkBuffer); length > 0; length = await reader.fill(chunkBuffer))
    digests.push(blockDigests(chunkBuffer.subarray(0, length)));
  return Buffer.concat(digests);
}
