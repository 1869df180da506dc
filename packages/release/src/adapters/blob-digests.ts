import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Digest, digestBytes } from '@idunn/kernel';
import type { BlobDigests, KnownBlobs } from '../ports/stage-port.ts';
import { lastUsed } from './last-used.ts';

interface Stored {
  /**
   * The setting under which the blobs were read. A blob that passed as an LFS pointer must be read again once pointers
   * are refused.
   */
  readonly lfsPointers: string;
  readonly blobs: readonly (readonly [id: string, digest: Digest, bytes: number])[];
}

export const blobsFile = (directory: string, target: string): string => join(directory, `${target}.blobs`);

/**
 * Caches the digests of Git blobs, in one file for each target. The file's first line is the digest of the rest. So it
 * needs no sync: a torn file counts as empty.
 */
export function createBlobDigests(directory: string): BlobDigests {
  const parsed = lastUsed<KnownBlobs>(1);
  return {
    async read({ target, source: { lfsPointers } }) {
      const file = await readFile(blobsFile(directory, target)).catch(() => Buffer.alloc(0));
      const end = file.indexOf('\n');
      if (end === -1) return new Map();
      const [digest, body] = [file.toString('latin1', 0, end), file.subarray(end + 1)];
      if (digest !== digestBytes(body)) return new Map();
      return parsed(digest + lfsPointers, () => {
        const stored = JSON.parse(body.toString()) as Stored;
        const blobs = stored.lfsPointers === lfsPointers ? stored.blobs : [];
        return new Map(blobs.map(([id, sha256, bytes]) => [id, { digest: sha256, bytes }]));
      });
    },

    async write({ target, source: { lfsPointers } }, known) {
      const stored: Stored = { lfsPointers, blobs: [...known].map(([id, { digest, bytes }]) => [id, digest, bytes]) };
      const body = JSON.stringify(stored);
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await writeFile(blobsFile(directory, target), `${digestBytes(body)}\n${body}`, { mode: 0o600 });
    },
  };
}
