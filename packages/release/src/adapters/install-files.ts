import { chmodSync, lstatSync, mkdirSync, type Stats } from 'node:fs';
import { lstat, rm } from 'node:fs/promises';
import {
  type AnyPlan,
  type ArtifactFile,
  hasOwnUser,
  IMAGE_LAYERS,
  launchHas,
  type SealedRelease,
} from '@idunn/config';
import { type Digest, ON_WINDOWS } from '@idunn/kernel';
import { DATABASE_NAME } from '@idunn/kernel/ownership';
import type { LayersOrigin } from '../ports/stage-port.ts';
import { copyOne, unreadAsFalse } from './artifact-files.ts';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import { isErrno, unlessAbsent } from './files.ts';
import type { Fingerprints } from './fingerprints.ts';
import { eachInTurn } from './give-way.ts';
import { type LayerIndex, layerOf } from './layer-index.ts';

/** A release below both sizes is cheap to copy, and so shares nothing. */
const SHARED_FROM = { files: 256, bytes: 16 * 1_048_576 } as const;

/** An installed release, whose files the next one may share. */
export interface EarlierRelease {
  readonly root: string;
  readonly files: ReadonlyMap<string, ArtifactFile>;
}

type NamedFiles = ReadonlyMap<string, ArtifactFile>;

const namedFilesCache = new WeakMap<readonly ArtifactFile[], { readonly id: string; readonly named: NamedFiles }>();

/** A release's files by their paths in its directory. */
export function filesByName({ artifacts }: Pick<SealedRelease, 'artifacts'>): NamedFiles {
  const parts = artifacts.map(({ id, files }) => {
    const cached = namedFilesCache.get(files);
    if (cached?.id === id) return cached.named;
    const named = new Map<string, ArtifactFile>();
    for (const file of files) named.set(file.path === '' ? id : `${id}/${file.path}`, file);
    namedFilesCache.set(files, { id, named });
    return named;
  });
  const [only, second] = parts;
  return only !== undefined && second === undefined ? only : new Map(parts.flatMap((part) => [...part]));
}

/** Windows shares nothing, because it cannot delete any link to a file that a program has open. */
export function isWorthSharing(files: ReadonlyMap<string, Pick<ArtifactFile, 'bytes'>>): boolean {
  if (ON_WINDOWS) return false;
  if (files.size >= SHARED_FROM.files) return true;
  // Always share image layers, because even a small one is costly to export from the container engine again.
  if ([...files.keys()].some((name) => name.startsWith(`${IMAGE_LAYERS}/`))) return true;
  return [...files.values()].reduce((sum, { bytes }) => sum + bytes, 0) >= SHARED_FROM.bytes;
}

/**
 * Whether a plan's releases may share files by hard links. A program that runs as root can write to read-only files, so
 * a new version could damage the old one (I7). Pods and a project's containers are safe, because they never see the
 * release's own files.
 */
export const mayShareFiles = ({ launch }: AnyPlan): boolean =>
  process.geteuid?.() !== 0 || launch === undefined || hasOwnUser(launch) || launchHas(launch, 'hides-release');

interface Installation {
  readonly root: string;
  readonly release: SealedRelease;
  readonly earlier: EarlierRelease | null;
  readonly known: Fingerprints;
  /** Where the build has the file of this name. */
  readonly sourceOf: (name: string) => string;
  /** Set if the release shares its image's layers with those of other targets. */
  readonly layers?: { readonly index: LayerIndex; readonly origin: LayersOrigin } | undefined;
}

/**
 * Fills a release's directory. It links the files that the earlier release has, copies the others, and verifies each
 * (I2). Returns the paths to sync as `written`. If no intact copy of some file exists, it returns that file's source
 * path as `altered`.
 */
export async function installFiles(
  installation: Installation,
): Promise<{ readonly written: readonly string[] } | { readonly altered: string }> {
  const { root, release, known: fingerprints, sourceOf } = installation;
  const files = filesByName(release);
  const directories = directoriesOf(release, files).map((name) => `${root}/${name}`);
  await eachInTurn(directories, (path) => mkdirSync(path, 0o700));

  const lender = new Lender(installation);
  const notLinked: (readonly [string, ArtifactFile])[] = [];
  await eachInTurn(files, (named) => {
    if (!lender.linksUnchanged(...named)) notLinked.push(named);
  });

  const written: string[] = [];
  let altered = null as string | null;
  await atOnce(FILES_AT_ONCE, notLinked, async ([name, file]) => {
    if (altered !== null || (await lender.linksEqual(name, file))) return;
    const to = `${root}/${name}`;
    // A linked layer must be synced too, because the release that lends it may not have done that yet. Any other file
    // is copied from the build, or else from the earlier release.
    if (await lender.linksLayer(name, file)) written.push(to);
    else if (!(await copied(sourceOf(name), to, file)) && !(await lender.copiesEqual(to, file)))
      altered ??= sourceOf(name);
    else if (file.link === undefined) {
      fingerprints.note(lstatSync(to), file.digest);
      written.push(to);
    }
  });
  if (altered !== null) return { altered };

  await eachInTurn(directories, (path) => chmodSync(path, 0o555));
  await offerLayers(installation);
  return { written: [...written, ...directories] };
}

async function offerLayers({ release, layers, sourceOf }: Installation): Promise<void> {
  if (layers === undefined || ON_WINDOWS) return;
  for (const file of release.artifacts.find(({ id }) => id === IMAGE_LAYERS)?.files ?? []) {
    // An empty staged file is a placeholder for the earlier release's layer. That layer may have come from anywhere, so
    // it does not count as written here.
    const staged = unlessAbsent(() => lstatSync(sourceOf(`${IMAGE_LAYERS}/${file.path}`)));
    await layers.index.add(release.release, file, layers.origin === 'built' && staged?.size === file.bytes);
  }
}

/** Copies a file, and returns whether the copy has the sealed bytes. If not, nothing is left at `to`. */
export async function copied(from: string, to: string, file: ArtifactFile): Promise<boolean> {
  if (await copyOne(from, to, file).catch(unreadAsFalse)) return true;
  await rm(to, { force: true });
  return false;
}

/** Lists a release's directories, each before those inside it. */
function directoriesOf({ artifacts }: SealedRelease, files: ReadonlyMap<string, ArtifactFile>): readonly string[] {
  const directories = new Set(artifacts.flatMap(({ id, kind }) => (kind === 'directory' ? id : [])));
  const addAbove = (name: string): void => {
    const above = name.slice(0, Math.max(name.lastIndexOf('/'), 0));
    if (above === '' || directories.has(above)) return;
    addAbove(above);
    directories.add(above);
  };
  for (const name of files.keys()) addAbove(name);
  return [...directories];
}

/** Lends each file of the earlier release at most once, so an inode has at most one link for each release. */
class Lender {
  readonly #installation: Installation;
  readonly #lent = new Set<ArtifactFile>();
  readonly #uid = process.geteuid?.();
  #unlentByDigest: ReadonlyMap<Digest, string[]> | null = null;
  #nameByDigest: ReadonlyMap<Digest, string> | null = null;

  constructor(installation: Installation) {
    this.#installation = installation;
  }

  /** Links the earlier release's file of the same name, if its fingerprint shows that it is intact. */
  linksUnchanged(name: string, file: ArtifactFile): boolean {
    const { earlier, known: fingerprints } = this.#installation;
    const earlierFile = earlier?.files.get(name);
    if (earlier === null || earlierFile?.digest !== file.digest || !isShareable(name, file)) return false;
    const from = `${earlier.root}/${name}`;
    const stats = unlessAbsent(() => lstatSync(from));
    if (stats === null || !fingerprints.proves(stats, file) || !this.#tryLink(from, stats, name, file)) return false;
    this.#lent.add(earlierFile);
    return true;
  }

  /** Links an equal file of the earlier release that has another name, or that must be read to verify it. */
  async linksEqual(name: string, file: ArtifactFile): Promise<boolean> {
    const { earlier, known: fingerprints } = this.#installation;
    if (earlier === null || !isShareable(name, file)) return false;
    // Do not link new contents under an old name. They need a new mtime, or a web server would answer 304.
    if ((earlier.files.get(name) ?? file).digest !== file.digest) return false;
    this.#unlentByDigest ??= this.#spareIn(earlier);
    const earlierName = this.#unlentByDigest.get(file.digest)?.pop();
    if (earlierName === undefined) return false;
    const from = `${earlier.root}/${earlierName}`;
    const stats = unlessAbsent(() => lstatSync(from));
    if (stats === null) return false;
    const isIntact =
      fingerprints.proves(stats, file) || (await fingerprints.reads(from, stats, file).catch(unreadAsFalse));
    return isIntact && this.#tryLink(from, stats, name, file);
  }

  /** Links a layer from any release of the machine that has exactly these bytes. */
  async linksLayer(name: string, file: ArtifactFile): Promise<boolean> {
    const { root, layers, known: fingerprints } = this.#installation;
    const layer = name.startsWith(`${IMAGE_LAYERS}/`) && isShareable(name, file) ? layerOf(file) : null;
    if (layers === undefined || layer === null) return false;
    const { dev } = await lstat(root);
    for await (const { place, file: lentFile } of layers.index.holders(layer)) {
      const stats = await lstat(place).catch(() => null);
      if (stats?.dev !== dev || lentFile.digest !== file.digest || lentFile.path !== file.path) continue;
      // Always read the file. A fingerprint misses damage by the disk, which must not spread to another service.
      const isIntact = await fingerprints.reads(place, stats, file).catch(() => false);
      if (isIntact && this.#tryLink(place, stats, name, file)) return true;
    }
    return false;
  }

  /**
   * Copies a file with the same digest from the earlier release. The build omits such contents, even if they cannot be
   * linked.
   */
  async copiesEqual(to: string, file: ArtifactFile): Promise<boolean> {
    const { earlier } = this.#installation;
    if (earlier === null) return false;
    this.#nameByDigest ??= new Map(
      [...earlier.files].flatMap(([name, { digest, link }]) => (link === undefined ? [[digest, name] as const] : [])),
    );
    const earlierName = this.#nameByDigest.get(file.digest);
    return earlierName !== undefined && copied(`${earlier.root}/${earlierName}`, to, file);
  }

  #spareIn({ files }: EarlierRelease): ReadonlyMap<Digest, string[]> {
    const spare = new Map<Digest, string[]>();
    for (const [name, file] of files) {
      if (this.#lent.has(file) || !isShareable(name, file)) continue;
      if (spare.get(file.digest)?.push(name) === undefined) spare.set(file.digest, [name]);
    }
    return spare;
  }

  /** Links share their owner and mode, so only a file that is still Idunn's and read-only is linked. */
  #tryLink(from: string, stats: Stats, name: string, { digest, executable }: ArtifactFile): boolean {
    if (stats.uid !== this.#uid || (stats.mode & 0o7777) !== (executable ? 0o555 : 0o444)) return false;
    const { root, known: fingerprints } = this.#installation;
    try {
      return fingerprints.link(from, `${root}/${name}`, stats, digest);
    } catch (error) {
      // Fall back to a copy: the file system has no hard links, or no more for this file. If the disk is at fault, the
      // copy reports that.
      if (isErrno(error)) return false;
      throw error;
    }
  }
}

/** Symlinks and databases are never shared. SQLite locks and writes a file in place, so each release needs its own. */
const isShareable = (name: string, { link }: ArtifactFile): boolean => link === undefined && !DATABASE_NAME.test(name);
