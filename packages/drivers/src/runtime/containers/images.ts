import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  type ContainerContract,
  containerOf,
  IMAGE_LAYERS,
  type ImageProgram,
  type LaunchContract,
} from '@idunn/config';
import { type Digest, digestJson, isDigest, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import { type ImageArchive, readImageArchive } from './archive.ts';
import type { ContainerEngine } from './engine.ts';
import { loadStream } from './load.ts';
import type { ContainerImage } from './model.ts';
import { hexOf } from './store/blobs.ts';

/** The default timeout of a pull or load. */
const FETCH_MS = 3_600_000;

/** Writable in every container. */
export const SCRATCH = ['/tmp', '/var/tmp', '/run'] as const;

export interface ImagesOptions {
  readonly engine: ContainerEngine;
  readonly fleet: string;
  /** Contains a marker file for each release whose archive was loaded into the container engine. */
  readonly directory: string;
  readonly releaseDirectory: (release: Digest) => string;
  /** `USER:PASSWORD` for the pull of an image; `null` for none. */
  readonly login?: (
    reference: string,
    bindingLogin: NonNullable<ImageProgram['login']>,
  ) => Promise<Outcome<string | null>>;
}

export interface SealedImage extends Pick<ContainerImage, 'Id' | 'Config'> {
  /** The digest of the image or of its archive. */
  readonly digest: Digest;
}

/** Manages the images of releases in the container engine. */
export class ReleaseImages {
  readonly #options: ImagesOptions;
  /** Cached, because a release never changes and its archive may be large. */
  readonly #archives = new Map<Digest, ImageArchive>();

  constructor(options: ImagesOptions) {
    this.#options = options;
  }

  /** Pulls or loads the image if it is missing. Refuses an image that cannot run under the launch contract. */
  async ensure(
    release: Digest,
    launch: LaunchContract,
    signal: AbortSignal = AbortSignal.timeout(FETCH_MS),
  ): Promise<Outcome<SealedImage>> {
    const { program } = launch;
    if (program.kind !== 'image') throw new TypeError('a plan without an image');
    const { image } = program;
    const obtained = await (typeof image === 'string'
      ? this.#pull(image, program.login, signal)
      : this.#load(release, image.artifact, signal));
    if (containerOf(launch)?.writable === true) await makeDirectory(this.#options.directory);
    return (obtained.ok && whyUnfit(obtained.value.Config, launch)) || obtained;
  }

  /** Removes the images of deleted releases from the container engine. The next call retries any failures. */
  async collect(): Promise<void> {
    const { engine, directory, releaseDirectory } = this.#options;
    for (const release of await this.#loadedReleases()) {
      if (existsSync(releaseDirectory(release))) continue;
      this.#archives.delete(release);
      if ((await engine.removeImage(this.#nameOf(release))).ok) await unlinkIfThere(join(directory, hexOf(release)));
    }
  }

  async #pull(
    reference: string,
    bindingLogin: ImageProgram['login'],
    signal: AbortSignal,
  ): Promise<Outcome<SealedImage>> {
    const { engine, login } = this.#options;
    // A tag beside the digest is only a comment.
    const pinned = reference.replace(/:[^:/@]+@/, '@');
    const obtained = await engine.ensureImage(
      pinned,
      signal,
      bindingLogin && login && (() => login(pinned, bindingLogin)),
    );
    return obtained.ok ? ok({ ...obtained.value, digest: reference.split('@')[1] as Digest }) : obtained;
  }

  /**
   * Loads a release's image archive if necessary. The tag only locates the image: the image is accepted if it has the
   * archive's layers, and then runs by its id (I2).
   */
  async #load(release: Digest, artifact: string, signal: AbortSignal): Promise<Outcome<SealedImage>> {
    const { engine, directory } = this.#options;
    const archive = await this.#archiveOf(release, artifact).catch(messageOf);
    if (typeof archive === 'string') {
      return refused(refusal('image-unusable', `The artifact ${artifact} is no image archive: ${archive}`));
    }

    const isSealed = ({ RootFS }: ContainerImage): boolean =>
      digestJson(RootFS.Layers ?? []) === digestJson(archive.rootfs.diff_ids);
    const sealed = ({ Id }: ContainerImage) => ok({ Id, Config: archive.config, digest: archive.digest });
    const name = this.#nameOf(release);
    const existing = await engine.image(name);
    if (!existing.ok) return existing;
    if (existing.value !== null && isSealed(existing.value)) return sealed(existing.value);

    const heldLayers = await this.#heldLayers(archive, artifact);
    await makeDirectory(directory);
    await writeDurably(join(directory, hexOf(release)), '', 0o600);
    const described = await engine.describe();
    if (!described.ok) return described;
    const request = { name, isPodman: described.value.startsWith('Podman') };
    let loaded = await engine.load(loadStream(archive, { ...request, heldLayers }), name, signal);
    // Neither Docker nor Podman promises to load an archive that lacks layers, so try again with all of them.
    if (heldLayers > 0 && !(loaded.ok && isSealed(loaded.value))) {
      loaded = await engine.load(loadStream(archive, { ...request, heldLayers: 0 }), name, signal);
    }
    if (!loaded.ok) return loaded;
    if (isSealed(loaded.value)) return sealed(loaded.value);
    return refused(
      refusal('image-unavailable', `The engine's image ${name} has other layers than the sealed archive.`),
    );
  }

  /** How many of the image's lowest layers the container engine has, from the build or the most similar release. */
  async #heldLayers({ built, manifest, rootfs }: ImageArchive, artifact: string): Promise<number> {
    if (built === null) return 0;
    const { engine, releaseDirectory } = this.#options;
    const sharedWith = async (image: string): Promise<number> => {
      const inspected = await engine.image(image);
      return commonPrefixLength(rootfs.diff_ids, (inspected.ok && inspected.value?.RootFS.Layers) || []);
    };
    let presentLayers = await sharedWith(built.id);
    for (const release of await this.#loadedReleases()) {
      // Skip a release whose archive contains its layers, because reading it would take too long.
      if ((await namesIn(join(releaseDirectory(release), IMAGE_LAYERS))).length === 0) continue;
      const other = await this.#archiveOf(release, artifact).catch(() => null);
      const shared = commonPrefixLength(manifest.Layers, other?.manifest.Layers ?? []);
      if (shared > presentLayers && (await sharedWith(this.#nameOf(release))) >= shared) presentLayers = shared;
    }
    return presentLayers;
  }

  async #archiveOf(release: Digest, artifact: string): Promise<ImageArchive> {
    const file = join(this.#options.releaseDirectory(release), artifact);
    const cached = this.#archives.get(release);
    const archive = cached?.file === file ? cached : await readImageArchive(file);
    this.#archives.set(release, archive);
    return archive;
  }

  async #loadedReleases(): Promise<readonly Digest[]> {
    return (await namesIn(this.#options.directory)).map((hex) => `sha256:${hex}`).filter(isDigest);
  }

  #nameOf(release: Digest): string {
    return `localhost/idunn/${this.#options.fleet}:${hexOf(release)}`;
  }
}

/** The refusal of an image that cannot run under the launch contract; `null` if it can. */
export function whyUnfit(
  config: ContainerImage['Config'],
  { program, manager, args }: LaunchContract,
): Outcome<never> | null {
  if (program.kind !== 'image' || manager?.driver !== 'container') throw new TypeError('a plan without an image');
  const { Entrypoint, Cmd, Volumes } = config;
  if ([program.entrypoint, Entrypoint, args, Cmd].every((words) => !words?.length)) {
    return refused(refusal('image-unusable', 'The image names no program, and the recipe has no service.entrypoint.'));
  }
  const unmounted = Object.keys(Volumes ?? {}).filter((path) => !isMounted(path.replace(/\/$/, ''), manager));
  if (unmounted.length === 0) return null;
  return refused(refusal('image-volume-unplaced', `The image keeps data in ${unmounted.join(' and ')}.`));
}

function commonPrefixLength(one: readonly string[], other: readonly string[]): number {
  const differs = one.findIndex((item, at) => item !== other[at]);
  return differs === -1 ? one.length : differs;
}

/** Whether a volume has a mount. Otherwise its data would go to a directory that is deleted with the container. */
const isMounted = (path: string, { scratch, stores, mounts }: ContainerContract): boolean =>
  [
    ...SCRATCH,
    ...scratch,
    ...stores.map(({ mount }) => mount),
    ...mounts.map(({ destination }) => destination),
  ].includes(path);
