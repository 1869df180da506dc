// Carries the images of a release through the bucket. Each layer is one object, so a deployment uploads only new ones.

import type { AnyPlan } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type PackagesOptions, required } from './context.ts';
import { carriesImages, encryptedBucket } from './encrypted.ts';
import { PACKAGE_KEYS, type PackageManifest } from './manifest.ts';

export type ManifestImages = Pick<PackageManifest, 'images' | 'engineNeeds'>;

/** The manifest's fields about the images of a local release. There are none unless the package carries images. */
export async function describeImages(
  { drivers: { containers } }: PackagesOptions,
  plan: AnyPlan,
  sealed: Digest,
): Promise<Outcome<ManifestImages>> {
  if (plan.launch === undefined || !carriesImages(plan)) return ok({});
  const needs = await containers.needs(plan.launch);
  if (!needs.ok) return needs;
  const images = await containers.describeImages(plan.target, sealed);
  return images.ok ? ok({ images: images.value, engineNeeds: needs.value }) : images;
}

export const blobsOf = ({ images = {} }: ManifestImages): readonly string[] => [
  ...new Set(Object.values(images).flatMap((files) => files.flatMap((file) => ('blob' in file ? file.blob : [])))),
];

/** Uploads the blobs that the bucket lacks. */
export async function uploadImages(
  options: PackagesOptions,
  service: string,
  described: ManifestImages,
): Promise<Outcome<unknown>> {
  if (described.images === undefined) return ok(null);
  const [bucket, prefix] = [encryptedBucket(options, service), PACKAGE_KEYS.images(service)];
  const listed = required(prefix, await bucket.list(prefix));
  if (!listed.ok) return listed;
  const stored = new Set(listed.value.map(({ key }) => key));
  for (const blob of blobsOf(described).filter((name) => !stored.has(prefix + name))) {
    const uploaded = await bucket.upload(prefix + blob, options.drivers.containers.readBlob(blob));
    if (!uploaded.ok) return uploaded;
  }
  return ok(null);
}

/** Gives this machine's container engine the images of an installed package. */
export async function downloadImages(
  options: PackagesOptions,
  { plan: { target }, images = {} }: PackageManifest,
  sealed: Digest,
): Promise<Outcome<unknown>> {
  const bucket = encryptedBucket(options, target);
  async function* download(blob: string): AsyncIterable<Uint8Array> {
    const key = PACKAGE_KEYS.images(target) + blob;
    const body = required(key, await bucket.download(key));
    if (!body.ok) throw new Error(body.refusal.reason);
    yield* body.value;
  }
  return options.drivers.containers.receiveImages(target, sealed, { images, download });
}

/** Refuses a package whose containers cannot run on this machine, before anything is fetched (F1). */
export async function checkEngine(
  { drivers }: PackagesOptions,
  { plan, engineNeeds }: PackageManifest,
): Promise<Outcome<unknown>> {
  const lacked = engineNeeds === undefined ? [] : await drivers.containers.lacks(engineNeeds);
  if (lacked.length === 0) return ok(null);
  const reason = `This machine lacks ${lacked.join(', ')}, which ${plan.target} needs.`;
  return refused(refusal('package-unfit', reason, { remedy: 'Set Docker up as on the other members.' }));
}
