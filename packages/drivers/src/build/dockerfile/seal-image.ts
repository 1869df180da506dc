import { createWriteStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { DockerfileGrant } from '@idunn/config';
import { type Digest, digestBytes, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { RunRequest } from '@idunn/release';
import { tarOf } from '@idunn/release/tar';
import { BUILT, type BuiltArchive, MANIFEST } from '../../runtime/containers/archive.ts';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { machineIds, rootOf } from '../../runtime/containers/root.ts';
import { blobName, readBlob } from '../../runtime/containers/store/blobs.ts';
import { keepImage } from '../../runtime/containers/store/keep.ts';
import type { StepContext } from '../runner/confinement.ts';
import type { Built } from './engine-build.ts';
import { BUILD_LABEL } from './layers.ts';
import { openedImage } from './opened-image.ts';
import { type StagedImage, StagedLayers } from './staged-layers.ts';

const WHOLE_IMAGE = 'saving the whole image; seal = "layers" in service.image would save only new layers\n';

interface SealingContext extends Pick<StepContext<DockerfileGrant>, 'request' | 'tree' | 'paths' | 'signal'> {
  /** The value of `BUILD_LABEL` on the target's layers. */
  readonly owner: string;
  readonly write: (text: string) => void;
}

/** Makes the step's output from the image that the engine has built. */
export async function sealImage(
  engine: ContainerEngine,
  built: Built,
  site: SealingContext,
): Promise<Outcome<unknown>> {
  site.write(site.request.layers === undefined ? WHOLE_IMAGE : 'saving the image’s new layers\n');
  // Look up the full id, because Podman's builder may return a short one.
  const image = await engine.ensureImage(built.id, site.signal);
  if (!image.ok) return image;
  const saved = await saveImage(engine, `sha256:${image.value.Id.replace('sha256:', '')}`, site).catch(
    (error: unknown) => refused(refusal('step-failed', `The image cannot be saved: ${messageOf(error)}.`)),
  );
  // Layers that cannot be pruned now are pruned after the next build.
  if (saved.ok) await pruneLayers(engine, site.owner, [built]);
  return saved;
}

async function saveImage(engine: ContainerEngine, id: Digest, site: SealingContext): Promise<Outcome<unknown>> {
  const { request, tree, paths, signal, write } = site;
  const { layers, step } = request;
  if (step.dockerfile === undefined) throw new TypeError('a step without a Dockerfile');
  const isAsMade = await keepsItsUsers(engine, request);
  if (!isAsMade.ok) return isAsMade;
  const archive = join(tree, step.dockerfile.archive);
  const directory = layers === undefined ? join(paths.root, 'layers') : join(tree, layers.path);
  // Remove these paths first, because the repository may have put a symlink there.
  for (const path of [archive, directory]) await removeTree(path);
  await mkdir(directory, { mode: 0o700 });
  const staged = new StagedLayers(directory, layers?.held ?? [], signal, request.copyLayer);
  const kept = await keepImage(engine, staged, id, signal);
  if (!kept.ok) return kept;
  if (kept.value === 'saved') write('the engine exported every layer, because Idunn cannot read its files\n');
  const made = await staged.image();
  const image = isAsMade.value ? { ...made, spare: [] } : await openedImage(staged, made);
  await writeArchive(archive, image, { id, hasLayers: layers === undefined }, signal);
  await staged.retain(layers === undefined ? [] : [...image.layers, ...image.spare]);
  return kept;
}

/** Whether the image will run with its own users. Such an image needs no permission layers. */
async function keepsItsUsers(engine: ContainerEngine, request: RunRequest): Promise<Outcome<boolean>> {
  const { hasOwnUsers, mayBeRoot } = request.step.dockerfile ?? {};
  if (!hasOwnUsers) return ok(false);
  const security = await engine.knownSecurity();
  if (!security.ok) return security;
  const root = mayBeRoot ? 'unmapped' : 'mapped';
  const asRoot = { target: request.stage, root, user: request.serviceUser, startsAsRoot: true } as const;
  return ok(rootOf(asRoot, security.value, machineIds()).ok);
}

/** Writes the image as `docker save` does. The same image gives the same bytes. */
function writeArchive(
  file: string,
  { config, layers }: StagedImage,
  built: Omit<BuiltArchive, 'sizes'>,
  signal: AbortSignal,
): Promise<void> {
  const manifest = { Config: blobName(digestBytes(config)), Layers: layers.map(({ digest }) => blobName(digest)) };
  const blobs = new Map(layers.map((blob) => [blobName(blob.digest), blob]));
  const sizes: BuiltArchive['sizes'] = { [manifest.Config]: config.length };
  for (const [name, { bytes }] of blobs) sizes[name] = bytes;
  const mtime = new Date(0);
  const tar = tarOf(async (add) => {
    await add({ name: MANIFEST, mtime }, JSON.stringify([manifest]));
    await add({ name: BUILT, mtime }, JSON.stringify({ ...built, sizes }));
    await add({ name: manifest.Config, mtime }, config);
    if (!built.hasLayers) return;
    for (const [name, blob] of blobs) await add({ name, mtime, size: blob.bytes }, readBlob(blob.file));
  });
  return pipeline(tar, createWriteStream(file, { flags: 'wx', mode: 0o644 }), { signal });
}

/** Removes the target's layers that neither this build nor a release uses, also those of builds that never ended. */
export async function pruneLayers(
  engine: ContainerEngine,
  owner: string,
  builds: readonly Built[],
): Promise<Outcome<'pruned'>> {
  const used = builds.flatMap(({ id, layers }) => [id.replace('sha256:', ''), ...layers]);
  const listed = await engine.unnamedImages(`${BUILD_LABEL}=${owner}`);
  if (!listed.ok) return listed;
  for (const id of listed.value) {
    if (!used.some((start) => id.replace('sha256:', '').startsWith(start))) await engine.removeImage(id);
  }
  return ok('pruned');
}
