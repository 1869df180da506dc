import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AnyPlan, SealedArtifact, SealedRelease } from '@idunn/config';
import { canonicalJson, type Ids, type Outcome, ok, refusal, refused, type SigningKey } from '@idunn/kernel';
import { copyArtifact } from '../adapters/artifact-files.ts';
import { removeTree } from '../adapters/files.ts';
import { PROVENANCE } from '../adapters/release-record.ts';
import { excessOfFiles, unsafePathOf } from '../package/contents.ts';
import { uploadsDirectory } from '../prebuilt/uploads.ts';
import { NOTHING_OBSERVED, signedProvenance } from '../seal/provenance.ts';
import { orDiskRefusal } from '../service/work.ts';
import { type Archive, ArchiveReader, BrokenArchive, packArchive } from './archive.ts';
import { ARTIFACTS, artifactsOf, type BuildShelf, BYTES, STATEMENT } from './build-store.ts';

// Builds travel between the daemon and an agent as archives.

interface Arrival {
  readonly cache: string;
  readonly ids: Ids;
  readonly plan: AnyPlan;
  readonly archive: Archive;
}

const broken = (why: string): Outcome<never> =>
  refused(refusal('build-export-altered', `The build did not arrive as it was sealed: ${why}.`));

/** Unpacks the archive, unverified, into `BYTES` of a scratch directory. The directory is deleted after `use`. */
function unpacked<T>(
  { cache, ids, plan, archive }: Arrival,
  use: (scratch: string, artifacts: readonly SealedArtifact[]) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  // The clean-up of the uploads deletes what a crash leaves here.
  const scratch = join(uploadsDirectory(cache, plan.target), `.${ids.fresh('partial')}`);
  return orDiskRefusal(`Receiving a build of ${plan.target}`, async () => {
    try {
      await mkdir(scratch, { recursive: true, mode: 0o700 });
      await using reader = new ArchiveReader(archive);
      const artifacts = await reader.list();
      const excess = excessOfFiles(artifacts);
      if (excess !== null) return excess;
      if (artifacts.some((one) => unsafePathOf(one) !== null)) return broken('it lists a path that is not safe');
      await reader.unpack(join(scratch, BYTES), artifacts);
      return await use(scratch, artifacts);
    } catch (error) {
      if (!(error instanceof BrokenArchive)) throw error;
      // Rethrow a lost connection, which is not a damaged archive. Unlike zlib's errors, its error has no errno.
      if (error.cause instanceof Error && !('errno' in error.cause)) throw error.cause;
      return broken(error.message);
    } finally {
      await removeTree(scratch);
    }
  });
}

/**
 * Verifies the files of a release that an agent sealed, and passes their directory to `use`. Other fleets know only the
 * authority's key, so the authority signs a new provenance, which names the agent's by its digest.
 */
export function withArrivedRelease<T>(
  arrival: Arrival & { readonly release: SealedRelease; readonly key: SigningKey },
  use: (root: string) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { plan, release, key } = arrival;
  return unpacked(arrival, async (scratch, artifacts) => {
    if (canonicalJson(artifacts) !== canonicalJson(release.artifacts)) return broken('it lists other files');
    const root = join(scratch, 'verified');
    await mkdir(root);
    for (const artifact of artifacts) {
      const altered = await copyArtifact(join(scratch, BYTES, artifact.id), join(root, artifact.id), artifact);
      if (altered !== null) return broken(`${altered} differs`);
    }
    const observed = { ...NOTHING_OBSERVED, carried: release.provenance };
    await writeFile(join(root, PROVENANCE), signedProvenance(plan, artifacts, key, observed));
    return use(root);
  });
}

interface ExportDocuments {
  readonly statement: string;
  readonly provenance: string;
}

/** The documents and the archive of the export in `directory`. */
export async function packExport(directory: string): Promise<Outcome<ExportDocuments & { readonly archive: Archive }>> {
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  const [statement, provenance, list] = await Promise.all([read(STATEMENT), read(PROVENANCE), read(ARTIFACTS)]);
  const artifacts = artifactsOf(list);
  if (artifacts === null) return broken(`${ARTIFACTS} in ${directory} is damaged`);
  return ok({ statement, provenance, archive: packArchive(join(directory, BYTES), artifacts) });
}

/** Takes in what `packExport` made, with all the checks of `BuildShelf.take`. */
export function takeArrivedExport(
  shelf: BuildShelf,
  arrival: Arrival & ExportDocuments & { readonly builders: readonly string[] },
): ReturnType<BuildShelf['take']> {
  return unpacked(arrival, async (scratch, artifacts) => {
    await writeFile(join(scratch, STATEMENT), arrival.statement);
    await writeFile(join(scratch, PROVENANCE), arrival.provenance);
    await writeFile(join(scratch, ARTIFACTS), canonicalJson(artifacts));
    return shelf.take(scratch, arrival.builders);
  });
}
