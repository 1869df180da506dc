import { type Clock, type Digest, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { heldPackage } from '../package/held.ts';
import { jsonOf, packageAltered } from '../package/manifest.ts';
import { createBlobStore } from '../package/store.ts';

const blob = z.string().transform((text) => Buffer.from(text, 'base64'));
const documentsSchema = z.object({
  schema: z.literal('idunn.package-documents/v1'),
  repository: z.string(),
  blobs: z.array(blob),
  referrers: z.array(z.object({ artifactType: z.string(), bytes: blob })),
});

const encoded = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Packs the documents of an OCI package that a policy reads, so another machine can judge it without the registry. */
export async function packDocuments(releases: string, digest: Digest): Promise<Outcome<Uint8Array>> {
  const held = await heldPackage(releases, digest);
  if (!held.ok) return held;
  if (held.value === null) return refused(refusal('package-unknown', `${digest} is not on this machine.`));
  const { repository, manifest, statement, provenance, files, recipe, referrers } = held.value;
  const documents: z.input<typeof documentsSchema> = {
    schema: 'idunn.package-documents/v1',
    repository,
    blobs: [manifest, statement, provenance, files, recipe].map(encoded),
    referrers: referrers.map(({ artifactType, bytes }) => ({ artifactType, bytes: encoded(bytes) })),
  };
  return ok(Buffer.from(JSON.stringify(documents)));
}

/** Stores the documents as a pull does, for as long as `release` exists. Signatures that are here already stay. */
export async function holdDocuments(
  { releases, clock }: { readonly releases: string; readonly clock: Clock },
  digest: Digest,
  release: Digest,
  packed: Uint8Array,
): Promise<Outcome<unknown>> {
  const documents = documentsSchema.safeParse(jsonOf(packed)).data;
  if (documents === undefined) return packageAltered(`The documents of ${digest} did not arrive whole.`);
  const store = createBlobStore(releases, clock);
  const [place, before] = [await store.open(digest), await heldPackage(releases, digest)];
  for (const bytes of [...documents.blobs, ...documents.referrers.map((one) => one.bytes)])
    await store.put(place, bytes);
  const referrers = [...((before.ok && before.value?.referrers) || []), ...documents.referrers].map(
    ({ artifactType, bytes }) => ({ mediaType: artifactType, digest: digestBytes(bytes), size: bytes.length }),
  );
  await store.hold(place, documents.repository, [...new Map(referrers.map((one) => [one.digest, one])).values()]);
  await store.usedBy(digest, release);
  // Read the package back, which checks each document against the digest that the plan names.
  return heldPackage(releases, digest);
}
