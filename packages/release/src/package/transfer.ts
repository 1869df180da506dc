import { canonicalJson, type Digest, digestBytes, type Outcome, ok } from '@idunn/kernel';
import type { RegistryPort } from '../ports/registry-port.ts';
import type { PackageReferrer } from '../trust/facts.ts';
import { type PackageDocuments, placeOf } from './held.ts';
import {
  descriptorOf,
  documentsOf,
  excessOf,
  jsonOf,
  OCI_MANIFEST,
  type OciDescriptor,
  ociManifest,
  PACKAGE_LIMITS,
  PLAIN_CONFIG,
  PLAIN_LAYER,
  readLayout,
  withPlainType,
  withRealType,
} from './manifest.ts';
import type { BlobStore } from './store.ts';

/** `movedBytes` were transferred over the network since the last call. The rest of `doneBytes` was already there. */
export type TransferProgress = (now: { doneBytes: number; totalBytes: number; movedBytes: number }) => void;

export interface TransferDeps {
  readonly store: BlobStore;
  readonly registry: RegistryPort;
  readonly progress: TransferProgress;
}

/** Transfers blobs one at a time, and skips those that the other side already has. */
export async function moveBlobs(
  { store, registry, progress }: TransferDeps,
  way: 'download' | 'upload',
  place: string,
  blobs: readonly OciDescriptor[],
): Promise<Outcome<void>> {
  const totalBytes = blobs.reduce((sum, { size }) => sum + size, 0);
  let finishedBytes = 0;
  const at = (bytes: number, movedBytes: number) =>
    progress({ doneBytes: finishedBytes + bytes, totalBytes, movedBytes });
  for (const blob of blobs) {
    const file = placeOf(place, blob.digest);
    const moved = await store.inTurn(file, async () =>
      way === 'download' && (await store.has(place, blob)) ? ok(undefined) : registry[way]({ blob, file, at }),
    );
    if (!moved.ok) return moved;
    at(blob.size, 0);
    finishedBytes += blob.size;
  }
  return ok(undefined);
}

/** Fetches everything except the artifacts, including the current referrers. Returns the package's digest. */
export async function pullDocuments(
  deps: TransferDeps,
  { repository, reference }: { readonly repository: string; readonly reference: string },
  heldBefore: (digest: Digest) => Promise<readonly PackageReferrer[]>,
): Promise<Outcome<Digest>> {
  const { store, registry } = deps;
  const manifest = await registry.manifest(reference);
  if (!manifest.ok) return manifest;
  const layout = readLayout(manifest.value);
  if (!layout.ok) return layout;
  const digest = digestBytes(manifest.value);
  const listed = await referrersOf(registry, digest);
  if (!listed.ok) return listed;
  const place = await store.open(digest);
  const fetched = await moveBlobs(deps, 'download', place, [...documentsOf(layout.value), ...listed.value]);
  if (!fetched.ok) return fetched;
  return store.inTurn(place, async () => {
    await store.put(place, manifest.value);
    // Keep the earlier referrers. If the registry loses a signature, a running build must not lose its trust.
    const earlierReferrers = (await heldBefore(digest)).map(({ artifactType, bytes }) =>
      descriptorOf(artifactType, bytes),
    );
    const all = [...earlierReferrers, ...listed.value];
    const referrers = [...new Map(all.map((referrer) => [referrer.mediaType + referrer.digest, referrer])).values()];
    const excess = excessOf([['referrers', referrers.length, PACKAGE_LIMITS.referrers]]);
    if (excess === null) await store.hold(place, repository, referrers);
    return excess ?? ok(digest);
  });
}

/**
 * Returns the document of each referrer that has exactly one document within the size limit. Other attachments are
 * ignored.
 */
async function referrersOf(registry: RegistryPort, subject: Digest): Promise<Outcome<OciDescriptor[]>> {
  const listed = await registry.referrers(subject);
  if (!listed.ok) return listed;
  const excess = excessOf([['referrers', listed.value.length, PACKAGE_LIMITS.referrers]]);
  if (excess !== null) return excess;
  const documents: OciDescriptor[] = [];
  for (const digest of listed.value) {
    const bytes = await registry.manifest(digest);
    if (!bytes.ok && bytes.refusal.code !== 'package-unknown') return bytes;
    const manifest = bytes.ok ? ociManifest.safeParse(jsonOf(bytes.value)).data : undefined;
    const [layer, ...more] = manifest?.subject?.digest === subject ? manifest.layers : [];
    if (layer === undefined || more.length > 0 || layer.size > PACKAGE_LIMITS.documentBytes) continue;
    const document = withRealType(layer);
    documents.push({ ...document, mediaType: manifest?.artifactType ?? document.mediaType });
  }
  return ok(documents);
}

const EMPTY = Buffer.from('{}');
const EMPTY_CONFIG = descriptorOf('application/vnd.oci.empty.v1+json', EMPTY);

/** Other tools find a referrer by its `artifactType`, so that is omitted only if the registry rejects the type. */
async function putReferrer(
  registry: RegistryPort,
  subject: OciDescriptor,
  layer: OciDescriptor,
): Promise<Outcome<void>> {
  const put = (about: object): Promise<Outcome<void>> => {
    const bytes = Buffer.from(canonicalJson({ schemaVersion: 2, mediaType: OCI_MANIFEST, subject, ...about }));
    return registry.putManifest(digestBytes(bytes), bytes);
  };
  const typed = await put({ artifactType: layer.mediaType, config: EMPTY_CONFIG, layers: [layer] });
  if (typed.ok || typed.refusal.code !== 'registry-media-type') return typed;
  return put({ config: { ...EMPTY_CONFIG, mediaType: PLAIN_CONFIG }, layers: [withPlainType(layer, PLAIN_LAYER)] });
}

/** The tag is set last, so any client that resolves it also finds the signatures. */
export async function pushPackage(
  deps: TransferDeps,
  { digest, manifest, layout }: PackageDocuments,
  { tag, referrers }: { readonly tag: string | null; readonly referrers: readonly PackageReferrer[] },
): Promise<Outcome<void>> {
  const { store, registry } = deps;
  const place = await store.open(digest);
  for (const bytes of [EMPTY, ...referrers.map((referrer) => referrer.bytes)]) await store.put(place, bytes);
  const attached = referrers.map(({ artifactType, bytes }) => descriptorOf(artifactType, bytes));
  const blobs = [...documentsOf(layout), ...layout.artifacts, EMPTY_CONFIG, ...attached];
  const subject = descriptorOf(OCI_MANIFEST, manifest);
  let done = await moveBlobs(deps, 'upload', place, blobs);
  if (done.ok) done = await registry.putManifest(digest, manifest);
  for (const layer of attached) if (done.ok) done = await putReferrer(registry, subject, layer);
  if (done.ok && tag !== null) done = await registry.putManifest(tag, manifest);
  if (done.ok) await store.usedBy(digest, 'push');
  return done;
}
