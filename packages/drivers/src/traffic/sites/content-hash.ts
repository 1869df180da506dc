import { createReadStream } from 'node:fs';
import { basename, join } from 'node:path';
import type { ArtifactFile } from '@idunn/config';
import type { IHasher } from 'hash-wasm';
import { isHashedByName, mayBeHashed } from './hashed.ts';
import type { SiteManifest } from './layout.ts';

/** A file name counts as hashed only if it contains at least this many characters of the hash. */
const HASH_LENGTH = 8;
const HEXADECIMAL = /[0-9a-f]{8}/;
const ROLLUP_DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** Rollup and Rolldown read the hash's bytes backwards as one number, and write that in base 64. */
function asRollupWrites(hexadecimal: string): string {
  let text = '';
  const number = BigInt(`0x${Buffer.from(Buffer.from(hexadecimal, 'hex').toReversed()).toString('hex')}`);
  for (let rest = number; rest > 0n; rest /= 64n) text = ROLLUP_DIGITS.charAt(Number(rest % 64n)) + text;
  return text;
}

/**
 * The files under `root` whose name contains a prefix of a hash of their content: SHA-256 (Hugo, Vite 4), XXH3 (later
 * Vite), MD4 (webpack) or MD5 (Expo). A file that is unchanged from the release `before` is not read again.
 */
export async function hashedByContent(
  root: string,
  files: readonly ArtifactFile[],
  before: SiteManifest | null,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const doubtful = files.filter(({ path, link }) => link === undefined && mayBeHashed(path) && !isHashedByName(path));
  if (doubtful.length === 0) return [];
  const { createMD4, createMD5, createXXHash128 } = await import('hash-wasm');
  const [md4, md5, xxh3] = await Promise.all([createMD4(), createMD5(), createXXHash128()]);

  async function carriesOwnHash({ path, digest }: ArtifactFile): Promise<boolean> {
    const name = basename(path);
    const nameHas = (hash: string): boolean => name.includes(hash.slice(0, HASH_LENGTH));
    if (nameHas(digest.slice('sha256:'.length))) return true;
    const others: readonly IHasher[] = HEXADECIMAL.test(name) ? [md4, md5] : [];
    const hashers = [xxh3, ...others].map((hasher) => hasher.init());
    for await (const piece of createReadStream(join(root, path), { signal })) {
      for (const hasher of hashers) hasher.update(piece as Buffer);
    }
    return nameHas(asRollupWrites(xxh3.digest())) || others.some((hasher) => nameHas(hasher.digest()));
  }

  const oldDigests = new Map(before?.hashed === undefined ? [] : before.files);
  const wasHashed = new Set(before?.hashed);
  const hashed: string[] = [];
  for (const file of doubtful) {
    const isHashed = oldDigests.get(file.path) === file.digest ? wasHashed.has(file.path) : await carriesOwnHash(file);
    if (isHashed) hashed.push(file.path);
  }
  return hashed;
}
