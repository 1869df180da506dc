// Builds the tar stream from which Docker or Podman loads an image's archive.
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { digestBytes } from '@idunn/kernel';
import { descriptorOf, OCI_MANIFEST } from '@idunn/release';
import { type AddEntry, tarOf } from '@idunn/release/tar';
import { filesOf, type ImageArchive, MANIFEST, nameOf } from './archive.ts';
import { OCI_CONFIG, OCI_LAYER } from './model.ts';
import { blobName } from './store/blobs.ts';

/** The files that give an image names. */
const NAMING = new Set([MANIFEST, 'repositories', 'index.json', 'oci-layout']);

interface LoadRequest {
  /** The image's only tag. The archive's own tags could overwrite other images in the container engine (I11). */
  readonly name: string;
  /** How many of the lowest layers the container engine already has. They are left out of the stream. */
  readonly heldLayers: number;
  readonly isPodman: boolean;
}

export function loadStream(archive: ImageArchive, { name, heldLayers, isPodman }: LoadRequest): Readable {
  const { manifest } = archive;
  const layers = manifest.Layers.map(nameOf);
  const omitted = new Set(layers.filter((path) => !layers.includes(path, heldLayers)));
  return tarOf(async (add) => {
    for await (const [header, content] of filesOf(archive)) {
      const path = nameOf(header.name);
      if (!NAMING.has(path) && !omitted.has(path)) await add(header, header.type === 'file' ? content : '');
    }
    await add({ name: MANIFEST }, JSON.stringify([{ ...manifest, RepoTags: [name] }]));
    // Podman needs a file for each layer, but does not read a layer that it already has. So an empty file is enough.
    if (isPodman) for (const path of omitted) await add({ name: path });
    else await addIndex(add, archive, name);
  });
}

/**
 * Adds the files of the OCI layout, because containerd's store accepts a missing layer only in that layout. Docker's
 * own store ignores these files.
 */
async function addIndex(add: AddEntry, { built, manifest, rootfs }: ImageArchive, name: string): Promise<void> {
  if (built === null) return;
  const blobOf = (path: string) => ({ digest: `sha256:${posix.basename(path)}`, size: built.sizes[path] });
  // Any compressed layer can be labelled gzip, because containerd detects the compression from the content.
  const layers = manifest.Layers.map(blobOf).map((blob, at) => ({
    mediaType: blob.digest === rootfs.diff_ids[at] ? OCI_LAYER : `${OCI_LAYER}+gzip`,
    ...blob,
  }));
  const config = { mediaType: OCI_CONFIG, ...blobOf(manifest.Config) };
  const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers }));
  const named = { ...descriptorOf(OCI_MANIFEST, bytes), annotations: { 'io.containerd.image.name': name } };
  await add({ name: blobName(digestBytes(bytes)) }, bytes);
  await add({ name: 'index.json' }, JSON.stringify({ schemaVersion: 2, manifests: [named] }));
  await add({ name: 'oci-layout' }, JSON.stringify({ imageLayoutVersion: '1.0.0' }));
}
