// Implements `PrebuiltPort` on the local disk: it brings uploaded or downloaded artifacts into a build's stage.

import { copyFile, link, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type AnyPlan, type Directories, isStaticPlan, migrationRuns } from '@idunn/config';
import { type Clock, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { copyArtifact } from '../adapters/artifact-files.ts';
import { absentAsNull, digestFile, removeTree } from '../adapters/files.ts';
import { download } from '../adapters/https-inputs.ts';
import { releaseDirectory } from '../adapters/release-store.ts';
import type { PrebuiltPort, PrebuiltRequest } from '../ports/prebuilt-port.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { forgetUploads, sweepUploads, uploadedFile } from './uploads.ts';

export interface PrebuiltOptions {
  readonly directories: Pick<Directories, 'cache' | 'releases'>;
  readonly stages: string;
  readonly clock: Clock;
  /** PEM certificates to trust instead of the system's. */
  readonly ca: string | undefined;
}

export function createPrebuiltFiles({ directories, stages, clock, ca }: PrebuiltOptions): PrebuiltPort {
  const { cache, releases } = directories;
  async function placesOf({ artifact, stage }: PrebuiltRequest): Promise<{ file: string; to: string }> {
    const { tree, temporary } = stagePaths(stages, stage);
    // A crash may have left the stage incomplete.
    for (const path of [tree, temporary]) await mkdir(path, { recursive: true, mode: 0o700 });
    return { file: join(temporary, artifact.id), to: join(tree, artifact.id) };
  }

  return {
    async fetch(request, signal) {
      const { plan, artifact } = request;
      const { id, url, sha256 } = artifact;
      const { file } = await placesOf(request);
      const isThere = async (): Promise<boolean> => (await digestFile(file).catch(absentAsNull)) === sha256;
      if (await isThere()) return ok('fetched');
      await rm(file, { force: true });
      if (url !== null) {
        const fetched = await download({ id, url, sha256, maxBytes: limitOf(plan) }, file, { signal, ca });
        return fetched.ok ? fetched : refused(ofArtifact(fetched.refusal));
      }
      const upload = uploadedFile(cache, plan.target, sha256);
      // A stage in the service's own root may be on another disk, so the upload is copied there, not hard-linked.
      await (plan.roots?.output === undefined ? link(upload, file) : copyFile(upload, file)).catch(absentAsNull);
      if (await isThere()) return ok('fetched');
      return refused(refusal('prebuilt-missing', `No upload ${sha256} is kept for artifact ${id} of ${plan.target}.`));
    },

    async unpack(request, signal) {
      const { plan, artifact } = request;
      const spec = plan.artifacts.find(({ id }) => id === artifact.id);
      if (spec === undefined) throw new TypeError(`the plan has no artifact ${artifact.id}`);
      // Loaded lazily, because most fleets never need tar in the daemon's memory.
      const { unpack } = await import('./unpack.ts');
      const programs = programsIn(plan, spec.id);
      return unpack({ spec, programs, ...(await placesOf(request)), limitBytes: limitOf(plan) }, signal);
    },

    async copy(request, { release, artifacts }): Promise<Outcome<'copied'>> {
      const sealed = artifacts.find(({ id }) => id === request.artifact.id);
      if (sealed === undefined) throw new TypeError(`the release has no artifact ${request.artifact.id}`);
      const { to } = await placesOf(request);
      await removeTree(to);
      const altered = await copyArtifact(join(releaseDirectory(releases, release), sealed.id), to, sealed);
      if (altered === null) return ok('copied');
      return refused(refusal('release-altered', `The release ${release} is not what was sealed: ${altered} differs.`));
    },

    forget: (plan) => forgetUploads(cache, plan),

    sweep: () => sweepUploads(cache, clock.wallMs()),
  };
}

const limitOf = ({ prebuilt }: AnyPlan): number => prebuilt?.maxBytes ?? 0;

/** The paths in an artifact that the service, its companions, jobs and migrations are started from. */
const programsIn = (plan: AnyPlan, id: string): readonly string[] =>
  (isStaticPlan(plan)
    ? []
    : [plan.launch, ...(plan.launch.companions ?? []), ...(plan.launch.jobs ?? []), ...migrationRuns(plan)]
  )
    .flatMap(({ program }) => (program.kind === 'image' ? [] : [program.kind === 'artifact' ? program : program.entry]))
    .flatMap(({ artifact, path }) => (artifact === id ? path : []));

/**
 * Rewords a download's refusal for an artifact. The original text is for pinned inputs, whose remedies refer to the
 * recipe.
 */
function ofArtifact(why: Refusal): Refusal {
  const reason = why.reason.replace(/^Input/, 'Artifact').replace('the recipe pins', 'the request names');
  if (why.code === 'input-too-large') return refusal('prebuilt-too-large', reason);
  if (why.code === 'input-digest-mismatch') {
    return { ...why, reason, remedy: 'Check who changed the file, and the sha256 after the URL.' };
  }
  if (why.code !== 'input-unreachable') return why;
  return { ...why, reason, remedy: 'Check the URL from the server. Upload a file that needs a login instead.' };
}

export const loadUntar = async () => (await import('./untar.ts')).untar;
