import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type AnyPlan,
  type ArtifactFile,
  type ArtifactSpec,
  IMAGE_LAYERS,
  type SealedArtifact,
  type SealedRelease,
  sealedArtifact,
} from '@idunn/config';
import {
  canonicalJson,
  type Digest,
  digestBytes,
  type Ids,
  type Outcome,
  ok,
  refusal,
  refused,
  type SigningKey,
  verificationKey,
} from '@idunn/kernel';
import { z } from 'zod';
import { copyArtifact } from '../adapters/artifact-files.ts';
import { absentAsNull, namesIfDirectory, removeTree, syncPath, writeDurably } from '../adapters/files.ts';
import { PROVENANCE, recordIn, withAllFiles } from '../adapters/release-record.ts';
import { releaseDirectory, releasesIn } from '../adapters/release-store.ts';
import { jsonOf } from '../package/manifest.ts';
import type { StageId } from '../ports/source-port.ts';
import { contentOf } from '../prebuilt/decompress.ts';
import { sealedArtifactSchema } from '../seal/record.ts';
import { buildContent } from '../seal/seal.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { type ImageBytes, imageEntryId, type OutgoingImage, statedImages, writeImages } from './images.ts';
import { type BuildExport, openBuildExport, signBuildExport, statementOf } from './statement.ts';

/** Written last. An export or an imported build is complete once this file exists (F27). */
export const STATEMENT = 'export.json';
export const ARTIFACTS = 'artifacts.json';
export const BYTES = 'artifacts';

export interface TakenBuild {
  readonly build: Digest;
  readonly commit: string;
  readonly target: string;
}

/** The source from which sealing takes the bytes of an imported build. */
export interface CarriedBuilds {
  /**
   * Puts a build's artifacts where the plan's steps would have left them, and verifies every file against its digest.
   * Returns the digest of the provenance that came with the build, or `null` if the build is not here.
   * An empty file stands for each of `heldLayers`.
   */
  place(
    build: Digest,
    stage: StageId,
    specs: readonly ArtifactSpec[],
    heldLayers?: readonly ArtifactFile[],
  ): Promise<Outcome<Digest | null>>;
  /** An image that came with an imported build. `null` if it brought none with this id. */
  openImage?(build: Digest, id: Digest): Promise<ImageBytes | null>;
  /** Deletes an imported build. */
  forget?(build: Digest): Promise<void>;
}

/** Exports and imports builds between fleets, as bytes. */
export interface BuildShelf extends CarriedBuilds {
  /**
   * Exports a sealed release of this fleet, signed, to `<directory>/<build>`, and returns that path. An existing export
   * is left as it is. `root` is the directory of the release's files, if they are not in their usual place. Images are
   * large, so an export with `images` replaces the target's earlier exports.
   */
  export(
    from: {
      readonly release: SealedRelease;
      readonly plan: AnyPlan;
      readonly root?: string;
      readonly images?: readonly OutgoingImage[];
    },
    directory: string,
  ): Promise<Outcome<string>>;
  /**
   * Imports a build that one of `builders` (raw public keys in base64) exported. Repeating the call changes nothing.
   * A build with images replaces the earlier imports of the same target.
   */
  take(directory: string, builders: readonly string[]): Promise<Outcome<TakenBuild>>;
  /** Finds an imported build by digest. Returns `null` if there is none. */
  find(build: Digest): Promise<TakenBuild | null>;
  /** The directory of an imported build, or `null` if there is none. */
  directoryOf(build: Digest): Promise<string | null>;
}

export interface BuildShelfOptions {
  /** Where imported builds are stored, by digest. */
  readonly directory: string;
  readonly releases: string;
  readonly stages: string;
  readonly key: SigningKey;
  readonly ids: Ids;
}

const nameOf = (build: Digest): string => build.slice('sha256:'.length);

export function createBuildShelf({ directory, releases, stages, key, ids }: BuildShelfOptions): BuildShelf {
  const importDirectory = (build: Digest): string => join(directory, nameOf(build));

  /** Fills a temporary directory next to the destination, then renames it into place. */
  async function publish(
    parent: string,
    build: Digest,
    fill: (draft: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<string>> {
    const place = join(parent, nameOf(build));
    if ((await readFile(join(place, STATEMENT)).catch(absentAsNull)) !== null) return ok(place);
    await mkdir(parent, { recursive: true, mode: 0o700 });
    const draft = join(parent, `.${ids.fresh('draft')}`);
    try {
      await mkdir(join(draft, BYTES), { recursive: true, mode: 0o700 });
      const statement = await fill(draft);
      if (!statement.ok) return statement;
      await writeDurably(join(draft, STATEMENT), statement.value, 0o444);
      await removeTree(place);
      await rename(draft, place);
      await syncPath(parent);
      return ok(place);
    } finally {
      await removeTree(draft);
    }
  }

  async function copyAll(from: string, to: string, artifacts: readonly SealedArtifact[]): Promise<Outcome<'copied'>> {
    for (const artifact of artifacts) {
      const altered = await copyArtifact(join(from, artifact.id), join(to, artifact.id), artifact);
      if (altered !== null) return notAsSealed(altered);
    }
    return ok('copied');
  }

  return {
    export: ({ release, plan, root = releaseDirectory(releases, release.release), images = [] }, parent) =>
      publish(parent, release.build, async (draft) => {
        if (images.length > 0) await removeExports(parent, release.target);
        const copied = await copyAll(root, join(draft, BYTES), release.artifacts);
        const written = copied.ok ? await writeImages(join(draft, BYTES), images) : copied;
        if (!written.ok) return written;
        const provenance = await readFile(join(root, PROVENANCE), 'utf8');
        await writeFile(join(draft, PROVENANCE), provenance);
        await writeFile(join(draft, ARTIFACTS), `${canonicalJson([...release.artifacts, ...written.value])}\n`);
        const statement = {
          target: release.target,
          content: buildContent(plan, release.artifacts),
          provenance: digestBytes(provenance),
          ...statedImages(written.value),
        };
        return ok(`${canonicalJson(signBuildExport(statement, key))}\n`);
      }),

    async take(from, builders) {
      const read = await readExport(from, builders);
      if (!read.ok) return read;
      const { statement, text, artifacts, provenance } = read.value;
      const { build } = statement;
      const taken = await publish(directory, build, async (draft) => {
        const copied = await copyAll(join(from, BYTES), join(draft, BYTES), artifacts);
        if (!copied.ok) return copied;
        await writeFile(join(draft, PROVENANCE), provenance);
        await writeFile(join(draft, ARTIFACTS), `${canonicalJson(artifacts)}\n`);
        if (statement.images !== undefined) await removeExports(directory, statement.target);
        return ok(text);
      });
      return taken.ok ? ok(summarise(statement)) : taken;
    },

    async find(build) {
      const text = await readFile(join(importDirectory(build), STATEMENT), 'utf8').catch(absentAsNull);
      const statement = text === null ? null : statementOf(jsonOf(text));
      return statement === null ? null : summarise(statement);
    },

    async openImage(build, id) {
      const file = join(importDirectory(build), BYTES, imageEntryId(id));
      return (await stat(file).catch(absentAsNull)) && contentOf(file, 'zstd', Infinity);
    },

    async forget(build) {
      // The statement goes first, so that a half-deleted build counts as absent.
      for (const path of [join(importDirectory(build), STATEMENT), importDirectory(build)]) await removeTree(path);
    },

    directoryOf: async (build) =>
      (await exportedTarget(importDirectory(build))) === null ? null : importDirectory(build),

    async place(build, stage, specs, heldLayers = []) {
      const source = (await findLocalRelease(releases, build)) ?? (await readImportedBuild(importDirectory(build)));
      if (source === null) return ok(null);
      const { tree, inputs } = stagePaths(stages, stage);
      for (const spec of specs) {
        const artifact = source.artifacts.find(({ id }) => id === spec.id);
        if (artifact === undefined) return notAsSealed(spec.id);
        // A pinned input is fetched and verified separately.
        if (spec.from === 'input') continue;
        const to = join(spec.from === undefined ? tree : inputs, spec.path);
        await removeTree(to);
        await mkdir(join(to, '..'), { recursive: true, mode: 0o700 });
        const isHeld = ({ path, digest }: ArtifactFile): boolean =>
          spec.id === IMAGE_LAYERS && heldLayers.some((layer) => layer.path === path && layer.digest === digest);
        const files = artifact.files.filter((file) => !isHeld(file));
        const altered = await copyArtifact(join(source.bytes, artifact.id), to, { ...artifact, files });
        if (altered !== null) return notAsSealed(altered);
        for (const { path } of artifact.files.filter(isHeld)) await writeFile(join(to, path), '', { flag: 'wx' });
      }
      return ok(source.provenance);
    },
  };
}

/** The target whose build is stored in this directory. `null` if the directory holds no complete build. */
async function exportedTarget(place: string): Promise<string | null> {
  const text = await readFile(join(place, STATEMENT), 'utf8').catch(absentAsNull);
  return text === null ? null : (statementOf(jsonOf(text))?.target ?? null);
}

/** Deletes a target's builds from a directory of exports or imports. */
export async function removeExports(directory: string, target: string): Promise<void> {
  for (const name of await namesIfDirectory(directory)) {
    if ((await exportedTarget(join(directory, name))) === target) await removeTree(join(directory, name));
  }
}

const notAsSealed = (path: string): Outcome<never> =>
  refused(refusal('build-export-altered', `${path} is not as it was sealed, or is not there.`));

const summarise = ({ build, target, content }: BuildExport): TakenBuild => ({
  build,
  target,
  commit: content.source.commit,
});

interface Carried {
  readonly bytes: string;
  readonly artifacts: readonly SealedArtifact[];
  readonly provenance: Digest;
}

/** Finds a release of this fleet with the same build, so a rollback needs no export. */
async function findLocalRelease(releases: string, build: Digest): Promise<Carried | null> {
  for (const release of await releasesIn(releases)) {
    const bytes = releaseDirectory(releases, release);
    const shortRecord = await recordIn(bytes);
    const record = shortRecord?.build === build ? await withAllFiles(bytes, shortRecord) : null;
    if (record !== null) return { bytes, artifacts: record.artifacts, provenance: record.provenance };
  }
  return null;
}

async function readImportedBuild(place: string): Promise<Carried | null> {
  if ((await readFile(join(place, STATEMENT)).catch(absentAsNull)) === null) return null;
  const artifacts = artifactsOf(await readFile(join(place, ARTIFACTS), 'utf8'));
  const provenance = digestBytes(await readFile(join(place, PROVENANCE)));
  return artifacts === null ? null : { bytes: join(place, BYTES), artifacts, provenance };
}

interface ReadExport {
  readonly statement: BuildExport;
  readonly text: string;
  readonly artifacts: readonly SealedArtifact[];
  readonly provenance: string;
}

/** Reads an export, and checks that its file list and provenance match what was signed. */
async function readExport(from: string, builders: readonly string[]): Promise<Outcome<ReadExport>> {
  const [text, list, provenance] = await Promise.all(
    [STATEMENT, ARTIFACTS, PROVENANCE].map((name) => readFile(join(from, name), 'utf8').catch(absentAsNull)),
  );
  if (typeof text !== 'string' || typeof list !== 'string' || typeof provenance !== 'string') {
    return refused(refusal('build-export-missing', `${from} holds no complete export of a build.`));
  }
  const opened = openBuildExport(jsonOf(text), builders.map(verificationKey));
  if (!opened.ok) return opened;
  const statement = opened.value;
  const artifacts = statedArtifacts(statement, list);
  if (artifacts === null) return notAsSealed(ARTIFACTS);
  if (digestBytes(provenance) !== statement.provenance) return notAsSealed(PROVENANCE);
  return ok({ statement, text, artifacts, provenance });
}

/** Returns the file list if its artifacts and images match the statement. */
export function statedArtifacts({ content, images = [] }: BuildExport, list: string): readonly SealedArtifact[] | null {
  const artifacts = artifactsOf(list);
  const summaries = artifacts?.map(({ id, kind, digest }) => ({ id, kind, digest })) ?? null;
  return canonicalJson(summaries) === canonicalJson([...content.artifacts, ...images]) ? artifacts : null;
}

/** Parses the file list. Returns `null` unless each artifact has the right digest and no path leaves the artifact. */
export function artifactsOf(text: string): readonly SealedArtifact[] | null {
  const read = z.array(sealedArtifactSchema).safeParse(jsonOf(text));
  if (!read.success) return null;
  const isValid = read.data.every(
    ({ id, kind, digest, files }) =>
      /^[a-z0-9][a-z0-9-]{0,62}$/.test(id) &&
      sealedArtifact(id, kind, files).digest === digest &&
      files.every(({ path }) => path.split('/').every((part) => part !== '..' && (part !== '' || path === ''))),
  );
  return isValid ? read.data : null;
}
