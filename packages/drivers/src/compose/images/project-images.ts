import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { type Digest, messageOf, type Outcome, ok, RoundLoop, refusal, refused, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { releaseDirectory, writeDurably } from '@idunn/release';
import { makeDirectory, namesIn, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import { keepImage } from '../../runtime/containers/store/keep.ts';
import { type ArchiveList, ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';
import { type ArrivingImages, type CarriedImages, receiveImage } from './carried.ts';
import { hasContainers, inspectImage, listImages, loadImage, removeImage } from './engine.ts';
import { type ImageEntry, localId, readImageList, readSealedImages } from './list.ts';
import { imagePlaces, repositoryOf } from './names.ts';
import { pulledFile, pulledNames } from './pull.ts';
import { askRegistry, hasNoRegistry } from './registry.ts';
import { unlessPulling } from './running-pulls.ts';

/** How long the copy of one image may take. */
const KEEP_MS = 3_600_000;
/** How often the registries' answers are checked for their age. */
const ASK_AGAIN_MS = 3 * 3_600_000;
/** The text of a release's marker if the store must keep all of its images, so that no failover needs a registry. */
const IN_REGION = 'region';

type UsedImage = ImageEntry & { readonly isInRegion: boolean };

const digestsIn = async (directory: string): Promise<readonly Digest[]> =>
  (await namesIn(directory)).filter((name) => /^[0-9a-f]{64}$/.test(name)).map((hex): Digest => `sha256:${hex}`);

const withoutList = (target: string, release: Digest): Outcome<never> =>
  refused(refusal('release-missing', `The release ${release} of ${target} has no list of its images.`));

/** Keeps the images of the fleet's releases in Docker and in Idunn's image store, and removes Idunn's unused images. */
export class ProjectImages {
  readonly #context: ComposeContext;
  readonly #places: ReturnType<typeof imagePlaces>;
  readonly #store: ImageStore;
  readonly #closing = new AbortController();
  /** The targets that are sealing a release. The cleanup spares their new images, which no release lists yet. */
  readonly #sealing: string[] = [];
  /** The images whose failed copy was reported. */
  readonly #reported = new Set<Digest>();
  /** The copy that is under way. */
  #copying: { readonly target: string; readonly stop: AbortController } | null = null;
  #removing: Promise<void> = Promise.resolve();
  readonly #storing: RoundLoop;
  /** Only one change of the store may run at a time. */
  readonly #turns = new Turns();

  constructor(context: ComposeContext) {
    this.#context = context;
    this.#places = imagePlaces(context);
    this.#store = new ImageStore(this.#places.store);
    this.#storing = new RoundLoop(context.timers, async () => {
      await this.#update().catch((error: unknown) => this.#warn(error));
      return ASK_AGAIN_MS;
    });
  }

  /** Runs a seal, and notes that its release uses images. */
  async sealing<T extends { readonly release: Digest }>(
    target: string,
    seal: () => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    this.#sealing.push(target);
    try {
      await this.#removing;
      const sealed = await seal();
      if (!sealed.ok) return sealed;
      await this.#mark(target, sealed.value.release, '');
      return sealed;
    } finally {
      this.#sealing.splice(this.#sealing.indexOf(target), 1);
    }
  }

  /** Removes Idunn's unused images from Docker. The next call retries any removal that fails. Never rejects. */
  removeUnused(): Promise<void> {
    this.#removing = this.#removing.then(() => this.#remove()).catch((error: unknown) => this.#warn(error));
    return this.#removing;
  }

  /** Copies the images that no registry has into the store, deletes unused layers there, and repeats. Never rejects. */
  updateStore(): Promise<void> {
    return this.#storing.run();
  }

  /** The archive of an image of the target's releases that no registry has, for `load` on another machine. */
  async archive(target: string, sealedId: Digest): Promise<Outcome<AsyncIterable<Uint8Array>>> {
    await this.updateStore();
    const id = localId(this.#context, sealedId);
    const isOwn = (await this.#used()).get(target)?.some((image) => image.id === id) === true;
    const archive = isOwn ? await this.#store.archive(id) : null;
    if (archive !== null) return ok(archive);
    const remedy = `Check the free disk space, and run idunn up ${target} --no-cache.`;
    return refused(refusal('image-unavailable', `Idunn has no copy of the image ${id} of ${target}.`, { remedy }));
  }

  /** Loads an image archive into Docker. Succeeds only if the image has the sealed id (I2). */
  async load(id: Digest, archive: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Outcome<unknown>> {
    const { engine } = this.#context;
    const loaded = await loadImage(engine, Readable.from(archive, { objectMode: false }), signal);
    if (!loaded.ok) return loaded;
    const image = await inspectImage(engine, id);
    if (!image.ok || image.value !== null) return image;
    const remedy = 'Check the free disk space, and that docker info names the same storage driver on both machines.';
    return refused(refusal('image-unavailable', `The engine did not load ${id}: ${loaded.value.trim()}`, { remedy }));
  }

  /** Copies every image of a release into the store, and lists their files for the other members of a region. */
  async describe(target: string, release: Digest): Promise<Outcome<CarriedImages>> {
    const sealed = await readSealedImages(this.#context, release);
    if (sealed === null) return withoutList(target, release);
    await this.#mark(target, release, IN_REGION);
    const images: Record<Digest, ArchiveList> = {};
    for (const { id: sealedId } of Object.values(sealed)) {
      const id = localId(this.#context, sealedId);
      const kept = this.#store.has(id) ? ok(null) : await this.#copy(id, this.#closing.signal);
      if (!kept.ok) return kept;
      images[sealedId] = this.#store.listOf(id) ?? [];
    }
    return ok(images);
  }

  /** A blob that `describe` has listed. */
  blob(name: string): AsyncIterable<Uint8Array> {
    return this.#store.compressed(name);
  }

  /** Makes the store and Docker have the images of a release that another member has built. A repeat is quick. */
  async receive(target: string, release: Digest, arriving: ArrivingImages): Promise<Outcome<unknown>> {
    const [context, store] = [this.#context, this.#store];
    const sealed = await readSealedImages(context, release);
    if (sealed === null) return withoutList(target, release);
    // The host tells a project by this directory.
    await makeDirectory(projectDirectory(context, target));
    const receiveAll = async (signal: AbortSignal): Promise<Outcome<{ readonly release: Digest }>> => {
      for (const [service, entry] of Object.entries(sealed)) {
        const received = await receiveImage({ ...arriving, context, store, target, signal }, service, entry);
        if (!received.ok) return received;
      }
      await this.#mark(target, release, IN_REGION);
      return ok({ release });
    };
    const isKept = Object.values(sealed).every(({ id }) => store.has(localId(context, id)));
    const { signal } = this.#closing;
    return this.sealing(target, () =>
      this.#turns.take('store', () =>
        isKept ? receiveAll(signal) : context.inBackground('images', signal, receiveAll),
      ),
    );
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#storing.stop();
  }

  async #mark(target: string, release: Digest, text: string): Promise<void> {
    const marker = join(this.#places.releasesOf(target), hexOf(release));
    await makeDirectory(dirname(marker));
    if (![text, IN_REGION].includes(readOwnIfThere(marker) ?? 'none')) await writeDurably(marker, text, 0o600);
  }

  #warn(error: unknown): void {
    this.#context.warn(`The images of Compose projects were not tidied: ${messageOf(error)}`);
  }

  /** The images of each target's releases. Throws if a list is unreadable, because any image might then be in use. */
  async #used(): Promise<ReadonlyMap<string, readonly UsedImage[]>> {
    const used = new Map<string, UsedImage[]>();
    for (const target of await namesIn(this.#places.targets)) {
      const [markers, images] = [this.#places.releasesOf(target), [] as UsedImage[]];
      for (const release of await digestsIn(markers)) {
        const list = await readImageList(this.#context, release);
        const isInRegion = readOwnIfThere(join(markers, hexOf(release))) === IN_REGION;
        if (list !== null) images.push(...Object.values(list).map((image) => ({ ...image, isInRegion })));
        else if (existsSync(releaseDirectory(this.#context.directories.releases, release))) {
          throw new Error(`the release ${release} of ${target} has no readable list of its images`);
        } else if (!this.#sealing.includes(target)) await unlinkIfThere(join(markers, hexOf(release)));
      }
      used.set(target, images);
    }
    return used;
  }

  async #remove(): Promise<void> {
    // Remember which seals are running now, because they may end during this pass. Later seals wait for the pass.
    const spared = [...this.#sealing];
    const used = await this.#used();
    for (const [target, images] of used) if (!spared.includes(target)) await this.#removeNames(target, images);
    const ids = new Set([...used.values()].flat().map(({ id }) => id));
    for (const id of await digestsIn(this.#places.pulled)) {
      if (ids.has(id) || spared.length + this.#sealing.length > 0) continue;
      await unlessPulling(this.#context, () => this.#removePulled(id));
    }
  }

  async #removeNames(target: string, images: readonly ImageEntry[]): Promise<void> {
    const { engine } = this.#context;
    const repository = repositoryOf(this.#context, target);
    const listed = await listImages(engine, repository);
    if (!listed.ok) return;
    const unused = listed.value.filter(({ Id }) => images.every(({ id }) => id !== Id));
    let isClear = images.length === 0;
    for (const name of unused.flatMap(({ RepoTags }) => RepoTags).filter((one) => one.startsWith(`${repository}:`))) {
      // Stop the cleanup early, because a new build is waiting for it.
      if (this.#sealing.length > 0 && images.length > 0) return;
      isClear = (await removeImage(engine, name)).ok && isClear;
    }
    if (!isClear) return;
    await removeTree(join(this.#places.targets, target));
    if (this.#copying?.target === target) this.#copying.stop.abort();
  }

  /** Removes an image that Idunn pulled, unless somebody else has tagged it or a container uses it. */
  async #removePulled(id: Digest): Promise<void> {
    const { engine } = this.#context;
    const [image, own] = [await inspectImage(engine, id), (await pulledNames(this.#context, id)) ?? []];
    if (!image.ok) return;
    if (image.value !== null) {
      const { RepoTags } = image.value;
      // Ignore names with a digest: containerd's store lists the digest as a tag if the image was pulled by digest.
      if (!RepoTags.every((name) => own.includes(name) || name.includes('@'))) return;
      const isUsed = await hasContainers(engine, id);
      if (!isUsed.ok || isUsed.value) return;
      for (const name of [...RepoTags, id]) if (!(await removeImage(engine, name)).ok) return;
    }
    await unlinkIfThere(pulledFile(this.#context, id));
  }

  async #update(): Promise<void> {
    const wanted = new Set<Digest>();
    const used = [...(await this.#used())].flatMap(([target, images]) => images.map((image) => ({ target, image })));
    // Built images come first, so that a slow registry does not delay their copies.
    const byOrigin = used.toSorted((one, other) => Number(!other.image.pulledAs) - Number(!one.image.pulledAs));
    for (const { target, image } of byOrigin) {
      const { id } = image;
      if (wanted.has(id) || !(await this.#needsCopy(image, target))) continue;
      wanted.add(id);
      if (!this.#store.has(id) && !this.#closing.signal.aborted) await this.#keep(id, target);
      // On shutdown, skip the pruning, so that the next daemon can reuse the layers that are already copied.
      if (!this.#store.has(id) && this.#closing.signal.aborted) return;
    }
    await this.#turns.take('store', async () => {
      // Read the releases again, because one may have come from another member meanwhile.
      const inRegion = [...(await this.#used()).values()].flat().filter(({ isInRegion }) => isInRegion);
      await this.#store.prune(new Set([...wanted, ...inRegion.map(({ id }) => id)]));
    });
    const ids = new Set(used.map(({ image }) => image.id));
    for (const id of this.#sealing.length > 0 ? [] : await digestsIn(this.#places.registry)) {
      if (!ids.has(id)) await unlinkIfThere(join(this.#places.registry, hexOf(id)));
    }
  }

  async #needsCopy(image: ImageEntry, target: string): Promise<boolean> {
    const { id, name, pulledAs, isPublic } = image;
    if (pulledAs === null) return true;
    const wasGone = hasNoRegistry(this.#context, image);
    const isGone = (await askRegistry(this.#context, { id, pulledAs, isPublic }, this.#closing.signal)) === 'gone';
    const news = `The registry no longer serves the image of ${name}. Idunn keeps a copy, and adds it to each backup.`;
    if (isGone && !wasGone) this.#context.warn(news, target);
    return isGone;
  }

  #copy(id: Digest, outer: AbortSignal): Promise<Outcome<unknown>> {
    const { engine, inBackground } = this.#context;
    return this.#turns.take('store', async () => {
      if (this.#store.has(id)) return ok(null);
      const signal = AbortSignal.any([outer, AbortSignal.timeout(KEEP_MS)]);
      return inBackground('images', signal, (stop) => keepImage(engine, this.#store, id, stop));
    });
  }

  async #keep(id: Digest, target: string): Promise<void> {
    const { warn } = this.#context;
    this.#copying = { target, stop: new AbortController() };
    const signal = AbortSignal.any([this.#closing.signal, this.#copying.stop.signal]);
    const kept = await this.#copy(id, signal);
    if (kept.ok) this.#reported.delete(id);
    if (kept.ok || this.#closing.signal.aborted || this.#reported.has(id)) return;
    // Do not warn if the target was removed meanwhile.
    if (!existsSync(this.#places.releasesOf(target))) return;
    this.#reported.add(id);
    const loss = 'so it would not come back after docker system prune -a';
    warn(`The image ${hexOf(id).slice(0, 12)} has no copy yet, ${loss}. ${kept.refusal.reason}`, target);
  }
}
