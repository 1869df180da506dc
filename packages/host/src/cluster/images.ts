import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join, posix } from 'node:path';
import {
  type Directories,
  IMAGE_LAYERS,
  inLocalContainer,
  isBuiltImage,
  type LaunchContract,
  packagedOf,
  type SealedArtifact,
} from '@idunn/config';
import type { ImageOrder, LayerFile, PushedImage } from '@idunn/drivers/registry';
import { type Digest, isDigest, type Outcome, ok, Turns } from '@idunn/kernel';
import {
  jsonOf,
  type OpenRegistry,
  type ReleasePort,
  releaseDirectory,
  writeDurably,
  wrongArchitecture,
} from '@idunn/release';
import type { HostCheck } from '../doctor/checks.ts';
import { fromImageName, neededArchitectures } from '../release/architecture.ts';

const SCHEMA = 'idunn.cluster-image/v1';
/** The default timeout of a push. */
const PUSH_MS = 3_600_000;
/** How long a start waits to hear whether the registry still has the image. */
const CHECK_MS = 3_000;
const DOCTOR_MS = 10_000;

/** A file of an artifact in the image. No directory begins with a dot, because file servers hide such paths. */
export const artifactInImage = (artifact: string, path: string): string => posix.join('/idunn/release', artifact, path);

/** The image that the pods of one release run (K1). */
export interface ClusterImage extends PushedImage {
  readonly schema: typeof SCHEMA;
  readonly target: string;
}

export interface ClusterImagesOptions {
  readonly host: {
    readonly directories: Pick<Directories, 'state' | 'cache' | 'releases'>;
    readonly release: { readonly packages?: { open: OpenRegistry } };
  };
  readonly cluster: string;
  /** `images` of the cluster's settings. All targets share this repository, and so their base layers. */
  readonly repository: () => string;
  readonly releases: Pick<ReleasePort, 'installed'>;
}

/** The images of releases in one cluster's registry, and a record of each. */
export class ClusterImages {
  readonly #options: ClusterImagesOptions;
  readonly #records: string;
  readonly #turns = new Turns();
  /** The target of each release whose record has been read. It never changes. */
  readonly #targets = new Map<Digest, string>();

  constructor(options: ClusterImagesOptions) {
    this.#options = options;
    this.#records = join(options.host.directories.state, 'cluster-images', options.cluster);
  }

  /** Pushes the release's image, unless it has been pushed and the registry has not lost it. */
  ensure(
    release: Digest,
    { program }: Pick<LaunchContract, 'program'>,
    signal: AbortSignal = AbortSignal.timeout(PUSH_MS),
    say: ImageOrder['say'] = () => {},
  ): Promise<Outcome<ClusterImage>> {
    if (program.kind !== 'image') throw new TypeError('a plan without an image');
    return this.#turns.take(release, async () => {
      const before = await this.recorded(release);
      if (before !== null && !(await this.#isLost(before))) return ok(before);
      const sealed = await this.#options.releases.installed(release);
      if (!sealed.ok) return sealed;
      const { target, artifacts } = sealed.value;
      const root = releaseDirectory(this.#options.host.directories.releases, release);
      const base = typeof program.image === 'string' ? program.image : { archive: join(root, program.image.artifact) };
      const ofImage = [packagedOf(program)?.artifact, ...(isBuiltImage(program) ? [IMAGE_LAYERS] : [])];
      const added = artifacts.filter(({ id }) => !ofImage.includes(id));
      const files = added.flatMap((artifact) => filesOf(artifact, root));
      const known = typeof base === 'string' ? {} : await this.#layersOf(target);
      const pushed = await this.push({ name: target, base, files, known, signal, say });
      if (!pushed.ok) return pushed;
      const image: ClusterImage = { schema: SCHEMA, target, ...pushed.value };
      await mkdir(this.#records, { recursive: true, mode: 0o700 });
      await writeDurably(releaseDirectory(this.#records, release), JSON.stringify(image), 0o600);
      return ok(image);
    });
  }

  /**
   * Reads the image that `ensure` last recorded, without asking the registry. Returns `null` if the record is missing
   * or unreadable, and `ensure` then makes it again.
   */
  async recorded(release: Digest): Promise<ClusterImage | null> {
    const text = await readFile(releaseDirectory(this.#records, release), 'utf8').catch(() => '');
    const image = jsonOf(text) as ClusterImage | null;
    return image?.schema === SCHEMA ? image : null;
  }

  /** Pushes any image to the cluster's repository, and records nothing. */
  async push(order: Omit<ImageOrder, 'repository' | 'scratch' | 'open'>): Promise<Outcome<PushedImage>> {
    const { host, cluster, repository } = this.#options;
    const { pushImage } = await import('@idunn/drivers/registry');
    const scratch = join(host.directories.cache, 'cluster-images', cluster, order.name);
    return this.#turns.take(scratch, () =>
      pushImage({ ...order, repository: repository(), scratch, open: this.#open }),
    );
  }

  /** Deletes the records of releases that are gone. Their images stay in the registry. */
  async collect(): Promise<void> {
    for (const release of await this.#releases()) {
      if (existsSync(releaseDirectory(this.#options.host.directories.releases, release))) continue;
      await rm(releaseDirectory(this.#records, release), { force: true });
      this.#targets.delete(release);
    }
  }

  async check(): Promise<HostCheck> {
    const [check, repository] = [`registry ${this.#options.cluster}`, this.#options.repository()];
    const tried = await (await this.#open(repository, 'push', AbortSignal.timeout(DOCTOR_MS))).tryPush?.();
    if (tried?.ok) return { check, verdict: 'good', detail: `Idunn may push to ${repository}`, remedy: null };
    const fault = tried?.refusal.code === 'work-aborted' ? undefined : tried?.refusal;
    const own = `Check images under [cluster.${this.#options.cluster}] in fleet.toml, and that this repository exists.`;
    const remedy = fault === undefined || fault.code === 'package-unknown' ? own : fault.remedy;
    return { check, verdict: 'bad', detail: fault?.reason ?? `${repository} does not answer`, remedy };
  }

  readonly #open: OpenRegistry = (...asked) => {
    const { packages } = this.#options.host.release;
    if (packages === undefined) throw new TypeError('this host was made without registries');
    return packages.open(...asked);
  };

  /**
   * Whether the image must be pushed again. It does not count as lost if the registry gives no answer: the nodes may
   * still have it, so a restart or rollback must go on (I9, I10).
   */
  async #isLost({ reference, layers }: PushedImage): Promise<boolean> {
    if (Object.keys(layers).length === 0) return false;
    const [repository, digest = ''] = reference.split('@');
    if (repository !== this.#options.repository()) return true;
    const found = await (await this.#open(repository, 'pull', AbortSignal.timeout(CHECK_MS))).manifest(digest);
    return !found.ok && found.refusal.code === 'package-unknown';
  }

  /**
   * The layers that were already pushed for this target. Those of other targets are not reused, because an archive may
   * claim any diff id (I11).
   */
  async #layersOf(target: string): Promise<PushedImage['layers']> {
    const layers = {};
    for (const release of await this.#releases()) {
      if ((this.#targets.get(release) ?? target) !== target) continue;
      const image = await this.recorded(release);
      if (image !== null) this.#targets.set(release, image.target);
      if (image?.target === target) Object.assign(layers, image.layers);
    }
    return layers;
  }

  async #releases(): Promise<readonly Digest[]> {
    return (await readdir(this.#records).catch(() => [])).map((hex) => `sha256:${hex}`).filter(isDigest);
  }
}

const filesOf = ({ id, files }: SealedArtifact, root: string): LayerFile[] =>
  files.length === 0
    ? [{ path: artifactInImage(id, '') }]
    : files.map((file) => ({ ...file, path: artifactInImage(id, file.path), from: join(root, id, file.path) }));

/** Pushes a release's image at the seal, long before the incumbent is touched (I7). */
export const withClusterImages = <Port extends ReleasePort>(
  images: ClusterImages,
  releases: string,
  port: Port,
): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    if (!sealed.ok || plan.launch === undefined) return sealed;
    const say = (text: string): void => progress({ step: 'registry', text });
    const image = await images.ensure(sealed.value.release, plan.launch, signal, say);
    if (!image.ok) return image;
    say(image.value.reference);
    await images.collect();
    const needed = await neededArchitectures(releases, port, plan, sealed.value);
    if (!needed.ok) return needed;
    // The pods run only on nodes of the image's architecture, so the build must match it. A multi-architecture image
    // contains no files of the build.
    const nodes = { place: 'its image', architecture: fromImageName(image.value.architecture ?? '') };
    const otherwise = 'pin service.image to the digest of an image for its architecture';
    const foreign = wrongArchitecture(plan.target, needed.value, nodes, otherwise);
    if (foreign !== null) return foreign;
    const { whyUnfit } = await import('@idunn/drivers/kubernetes');
    return whyUnfit(image.value.config, inLocalContainer(plan).launch) ?? sealed;
  },
});
