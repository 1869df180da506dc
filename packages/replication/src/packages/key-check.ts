import { type Outcome, ok } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { openBundle, SECRETS_PREFIX } from './carried.ts';
import { required, unreachable } from './context.ts';
import type { RegionKey } from './region-key.ts';
import { KEY_CHANGE } from './rekey.ts';

/** Whether the region has changed its key, and `keys` open the secrets of none of its services. */
export async function areKeysOutdated(bucket: BlobBucket, keys: readonly RegionKey[]): Promise<Outcome<boolean>> {
  const listed = await bucket.list(SECRETS_PREFIX);
  if (listed.kind === 'unknown') return unreachable('The region’s key was not checked', listed.because);
  const names = listed.kind === 'seen' ? listed.value.map(({ key }) => key) : [];
  const bundles = names.filter((name) => name !== KEY_CHANGE);
  if (!names.includes(KEY_CHANGE) || bundles.length === 0) return ok(false);
  for (const name of bundles) {
    const object = required(name, await bucket.get(name));
    if (!object.ok) return object;
    const sealed = Buffer.from(object.value.bytes).toString();
    if (openBundle(keys, name.slice(SECRETS_PREFIX.length), sealed) !== null) return ok(false);
  }
  return ok(true);
}
