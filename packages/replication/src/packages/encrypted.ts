// Encrypts a package's build, commits and images in the bucket, for services whose files often hold secrets.
//
// `builds/SERVICE/NAME` is stored as `builds/SERVICE/encrypted/KEY/NAME`, where KEY stands for the region key. After a
// rekey the home finds nothing under the new key, and so uploads the package again.

import { createCipheriv, createDecipheriv, type DecipherGCM, randomBytes } from 'node:crypto';
import { type AnyPlan, launchHas } from '@idunn/config';
import { absent, seen, unknown } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import type { PackagesOptions } from './context.ts';
import { PACKAGE_KEYS } from './manifest.ts';
import { derivedKey, type RegionKey, readRegionKey, readRegionKeys } from './region-key.ts';

const CIPHER = 'aes-256-gcm';
const [NONCE_BYTES, TAG_BYTES] = [12, 16];

type Bytes = AsyncIterable<Uint8Array>;

/** The objects beneath `builds/SERVICE/`. */
export interface BuildBucket extends Pick<BlobBucket, 'list' | 'remove'> {
  upload(key: string, content: Bytes): ReturnType<BlobBucket['upload']>;
  download(key: string): ReturnType<BlobBucket['download']>;
}

/** Such a package holds the repository's whole tree, and images. Either may contain `.env`. */
export const carriesImages = ({ launch }: AnyPlan): boolean => launchHas(launch, 'keeps-images');

export const keyName = (key: RegionKey): string => derivedKey(key, 'key-name').toString('hex', 0, 8);

/** Splits an object's key into the key that it would have without encryption, and the name of its region key. */
export function parseKey(stored: string): { readonly key: string; readonly keyName: string | null } {
  const [, prefix, name = null, rest] = /^(builds\/[^/]+\/)encrypted\/([0-9a-f]+)\/(.*)$/.exec(stored) ?? [];
  return { key: name === null ? stored : `${prefix}${rest}`, keyName: name };
}

export const buildBucketOf = (options: PackagesOptions, plan: AnyPlan): BuildBucket =>
  carriesImages(plan) ? encryptedBucket(options, plan.target) : options.bucket;

/** Lists, writes and removes under the current region key, and reads under any. */
export function encryptedBucket({ bucket, context }: PackagesOptions, service: string): BuildBucket {
  const { state } = context.directories;
  const prefix = PACKAGE_KEYS.builds(service);
  const storedAs = (secret: RegionKey, key: string): string =>
    `${prefix}encrypted/${keyName(secret)}/${key.slice(prefix.length)}`;
  return {
    async list(below) {
      const secret = await readRegionKey(state);
      const listed = secret.ok ? await bucket.list(storedAs(secret.value, below)) : unknown(secret.refusal.reason);
      if (listed.kind !== 'seen') return listed;
      return seen(listed.value.map((object) => ({ ...object, key: parseKey(object.key).key })));
    },
    async upload(key, content) {
      const secret = await readRegionKey(state);
      return secret.ok ? bucket.upload(storedAs(secret.value, key), encrypt(secret.value, key, content)) : secret;
    },
    async download(key) {
      for (const secret of await readRegionKeys(state)) {
        const found = await bucket.download(storedAs(secret, key));
        if (found.kind !== 'absent') return found.kind === 'seen' ? seen(decrypt(secret, key, found.value)) : found;
      }
      return absent;
    },
    async remove(keys) {
      const secret = await readRegionKey(state);
      return secret.ok ? bucket.remove(keys.map((key) => storedAs(secret.value, key))) : secret;
    },
  };
}

/** Yields the nonce, the ciphertext and the tag. `place` is authenticated, so no object can stand in for another. */
export async function* encrypt(secret: RegionKey, place: string, plain: Bytes): Bytes {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, derivedKey(secret, 'packages'), nonce).setAAD(Buffer.from(place));
  yield nonce;
  for await (const chunk of plain) yield cipher.update(chunk);
  yield Buffer.concat([cipher.final(), cipher.getAuthTag()]);
}

/** Throws at its end if the object was changed. Every reader also checks a digest before it uses the content. */
export async function* decrypt(secret: RegionKey, place: string, encrypted: Bytes): Bytes {
  let decipher: DecipherGCM | undefined;
  let held = Buffer.alloc(0);
  for await (const chunk of encrypted) {
    held = Buffer.concat([held, chunk]);
    if (decipher === undefined && held.length >= NONCE_BYTES) {
      const [key, nonce] = [derivedKey(secret, 'packages'), held.subarray(0, NONCE_BYTES)];
      decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES }).setAAD(Buffer.from(place));
      held = held.subarray(NONCE_BYTES);
    }
    // The last bytes may be the tag.
    if (decipher === undefined || held.length <= TAG_BYTES) continue;
    yield decipher.update(held.subarray(0, -TAG_BYTES));
    held = held.subarray(-TAG_BYTES);
  }
  if (decipher === undefined || held.length < TAG_BYTES) throw new Error(`${place} is cut off`);
  decipher.setAuthTag(held).final();
}
