import type { Hash } from 'node:crypto';
import { constants } from 'node:fs';
import { lstat, open, readFile, stat } from 'node:fs/promises';

/** A file up to this size is read in one piece, a larger one in pieces. */
const WHOLE_LIMIT_BYTES = 524_288;
const PIECE_BYTES = 262_144;

interface HashOptions {
  /** The file's size, if the caller has read it already. */
  readonly knownBytes?: number | undefined;
  /** Whether the path itself may be a symbolic link. By default, a link is an error. */
  readonly followsLink?: boolean;
}

/** Feeds a file's bytes to a hash, and returns that hash. */
export async function hashFile(path: string, hash: Hash, { knownBytes, followsLink }: HashOptions = {}): Promise<Hash> {
  const flag = constants.O_RDONLY | (followsLink ? 0 : constants.O_NOFOLLOW);
  const bytes = knownBytes ?? (await (followsLink ? stat : lstat)(path)).size;
  if (bytes <= WHOLE_LIMIT_BYTES) return hash.update(await readFile(path, { flag }));
  const file = await open(path, flag);
  try {
    const piece = Buffer.allocUnsafe(PIECE_BYTES);
    for (;;) {
      const { bytesRead } = await file.read(piece, 0, PIECE_BYTES);
      if (bytesRead === 0) return hash;
      hash.update(piece.subarray(0, bytesRead));
    }
  } finally {
    await file.close();
  }
}
