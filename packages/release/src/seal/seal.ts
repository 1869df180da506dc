import type {
  AnyPlan,
  ImageProgram,
  LaunchProgram,
  Plan,
  SealedArtifact,
  SealedRelease,
  StaticPlan,
} from '@idunn/config';
import { regularFile, sealedArtifact } from '@idunn/config/model/artifact';
import { companionLaunch } from '@idunn/config/model/companion';
import { migrationRuns } from '@idunn/config/model/migration';
import { isStaticPlan } from '@idunn/config/model/site';
import { planDigest } from '@idunn/config/plan/compile';
import { whyErrorPagesUnfit } from '@idunn/config/plan/error-pages';
import { type Digest, digestBytes, digestJson, ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { whyDocumentsUnfit } from '../contracts/documents.ts';
import { abridged, longListsOf } from './long-lists.ts';

/** The content of a build. Except for a preview, it includes nothing about a fleet, machine, binding or origin. */
export interface BuildContent {
  readonly schema: 'idunn.build/v1';
  readonly source: { readonly objectFormat: string; readonly commit: string; readonly tree: string };
  readonly recipe: { readonly path: string; readonly digest: Digest };
  readonly inputs: readonly { readonly id: string; readonly sha256: Digest }[];
  readonly steps: readonly {
    readonly id: string;
    readonly stage: string;
    readonly profile: string;
    readonly argv: readonly string[];
    readonly cwd: string;
  }[];
  readonly artifacts: readonly Pick<SealedArtifact, 'id' | 'kind' | 'digest'>[];
  /**
   * The preview that made this build. The name changes the digest, so no other service has the same build, even with
   * the same files.
   */
  readonly preview?: string;
}

export function buildContent(plan: AnyPlan, artifacts: readonly SealedArtifact[]): BuildContent {
  const { source } = plan;
  const { inputs, steps }: Pick<BuildContent, 'inputs' | 'steps'> = plan.package?.made ?? plan;
  return {
    schema: 'idunn.build/v1',
    source: { objectFormat: source.objectFormat, commit: source.commit, tree: source.tree },
    recipe: { path: source.recipePath, digest: source.recipeDigest },
    inputs: inputs.map(({ id, sha256 }) => ({ id, sha256 })),
    steps: steps.map(({ id, stage, profile, argv, cwd }) => ({ id, stage, profile, argv, cwd })),
    artifacts: artifacts.map(({ id, kind, digest }) => ({ id, kind, digest })),
    ...(plan.previewOf !== undefined && plan.package === undefined && { preview: plan.target }),
  };
}

/** The build's content address. The same commit with the same bytes is the same build everywhere. */
export const buildDigest = (plan: AnyPlan, artifacts: readonly SealedArtifact[]): Digest =>
  digestJson(buildContent(plan, artifacts));

/** Records the build, the binding and how to start the program. The record's digest names the release. */
export function sealRelease(
  plan: AnyPlan,
  artifacts: readonly SealedArtifact[],
  provenance: string,
  sealedBy: string,
): Outcome<SealedRelease> {
  const program = isStaticPlan(plan) ? sealedSite(plan, artifacts) : sealedPrograms(plan, artifacts);
  if (!program.ok) return program;
  const record: Omit<SealedRelease, 'release'> = {
    schema: 'idunn.sealed-release/v1',
    target: plan.target,
    build: buildDigest(plan, artifacts),
    plan: planDigest(plan),
    bindingDigest: plan.bindingDigest,
    launchDigest: launchDigest(plan),
    revision: plan.source.commit,
    ...program.value,
    artifacts,
    ...longListsOf(plan, artifacts),
    provenance: digestBytes(provenance),
    sealedBy,
  };
  return ok({ ...record, release: digestJson(abridged(record)) });
}

/** The digest that names a release record. */
export function releaseDigest(release: SealedRelease): Digest {
  return digestJson({ ...abridged(release), release: undefined });
}

/** Whether a record, abridged or with all files, is the one that its digest names. */
export function isIntactRecord(release: SealedRelease): boolean {
  const abridgedArtifacts = abridged(release).artifacts;
  // An artifact passes if abridging leaves its list alone, or if the list is either the full or the abridged one.
  const isIntact = ({ id, kind, digest: sealed, files }: SealedArtifact, index: number): boolean =>
    files === abridgedArtifacts[index]?.files ||
    [sealed, sealedArtifact(id, kind, abridgedArtifacts[index]?.files ?? []).digest].includes(
      sealedArtifact(id, kind, files).digest,
    );
  const digest = digestJson({ ...abridged(release), release: undefined, stepsMs: undefined, caveat: undefined });
  return digest === release.release && release.artifacts.every(isIntact);
}

type SealedProgram = Pick<SealedRelease, 'executableDigest' | 'entry'>;

export const launchDigest = (plan: AnyPlan): Digest => digestJson(isStaticPlan(plan) ? plan.site : plan.launch);

function sealedPrograms(plan: Plan, artifacts: readonly SealedArtifact[]): Outcome<SealedProgram> {
  const program = sealedProgram(plan, artifacts);
  if (!program.ok) return program;
  for (const companion of [...(plan.launch.companions ?? []), ...(plan.launch.jobs ?? []), ...migrationRuns(plan)]) {
    const companionProgram = sealedProgram({ ...plan, launch: companionLaunch(plan.launch, companion) }, artifacts);
    if (!companionProgram.ok) return companionProgram;
  }
  const unfit = whyDocumentsUnfit(plan, artifacts) ?? whyErrorPagesUnfit(plan, artifacts);
  return unfit === null ? program : refused(unfit);
}

/** A static release has no health check, so a build with nothing to serve is refused here. */
function sealedSite({ site }: StaticPlan, artifacts: readonly SealedArtifact[]): Outcome<SealedProgram> {
  const served = artifacts.find(({ id }) => id === site.artifact);
  if (served === undefined || served.files.length === 0) {
    return refused(refusal('site-incomplete', `The artifact ${site.artifact} holds no file.`));
  }
  if (site.fallback !== null && regularFile(served.files, site.fallback) === null) {
    const reason = `The artifact ${site.artifact} has no file ${site.fallback}, which static_release.fallback names.`;
    return refused(refusal('site-incomplete', reason));
  }
  return ok({ executableDigest: served.digest, entry: null });
}

/**
 * Finds the program to exec among the sealed files (I2). For a start script, it checks both the script and the program
 * that it execs.
 */
export function sealedProgram(
  { target, launch }: Pick<Plan, 'target' | 'launch'>,
  artifacts: readonly SealedArtifact[],
): Outcome<SealedProgram> {
  const { cwd } = launch;
  const files = artifacts.find(({ id }) => id === cwd?.artifact)?.files ?? [];
  if (cwd !== undefined && !files.some(({ path }) => path.startsWith(`${cwd.path}/`))) {
    const reason = `The working directory ${cwd.artifact}/${cwd.path} (service.cwd) holds none of the release’s files.`;
    return refused(refusal('entry-missing', reason));
  }
  const started = programAmong(target, launch.program, artifacts);
  return started.ok && launch.becomes !== undefined ? programAmong(target, launch.becomes, artifacts) : started;
}

function programAmong(
  target: string,
  program: LaunchProgram,
  artifacts: readonly SealedArtifact[],
): Outcome<SealedProgram> {
  if (program.kind === 'image') return imageAmong(program, artifacts);
  const { artifact, path } = program.kind === 'artifact' ? program : program.entry;
  const file = regularFile(artifacts.find(({ id }) => id === artifact)?.files ?? [], path);
  const name = path === '' ? artifact : `${artifact}/${path}`;
  if (file === null) {
    return refused(refusal('entry-missing', `The program ${name} is not a regular file in the release’s artifacts.`));
  }
  if (program.kind === 'interpreter') {
    const sealed = program.origin === 'host' ? program.digest : sealedDigest(artifacts, program.artifact);
    if (sealed !== program.digest) {
      return refused(refusal('interpreter-changed', `The interpreter of ${target} is not the input that was pinned.`));
    }
    return ok({ executableDigest: program.digest, entry: { artifact, path, digest: file.digest } });
  }
  // Windows has no executable bit, and decides by the file's content.
  if (!file.executable && !ON_WINDOWS)
    return refused(refusal('entry-missing', `The program ${name} is not executable.`));
  return ok({ executableDigest: file.digest, entry: null });
}

/** For an image, the executable digest is the image's own digest, or that of its archive. */
function imageAmong({ image }: ImageProgram, artifacts: readonly SealedArtifact[]): Outcome<SealedProgram> {
  const digest = typeof image === 'string' ? (image.split('@')[1] as Digest) : sealedDigest(artifacts, image.artifact);
  if (digest !== undefined) return ok({ executableDigest: digest, entry: null });
  return refused(refusal('entry-missing', 'The archive of the image is not among the sealed artifacts.'));
}

const sealedDigest = (artifacts: readonly SealedArtifact[], artifact: string): Digest | undefined =>
  artifacts.find(({ id }) => id === artifact)?.files[0]?.digest;
