import {
  type AnyPlan,
  type ArtifactSpec,
  type PrebuiltArtifact,
  type SealedRelease,
  whyIncomplete,
} from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { ReleaseProgress } from '../ports/release-port.ts';
import type { StageId } from '../ports/source-port.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { NO_STEPS, type StepsRun } from './steps.ts';

/**
 * Where a plan's artifacts are in its stage. Prebuilt ones are stored side by side, regardless of the recipe's paths.
 */
export function stagedArtifacts({ artifacts, prebuilt, package: packaged }: AnyPlan): readonly ArtifactSpec[] {
  if (packaged !== undefined) return artifacts.map(({ id, kind }) => ({ id, kind, path: id }));
  return artifacts.map((spec) =>
    prebuilt === undefined || spec.from !== undefined ? spec : { ...spec, path: spec.id },
  );
}

/** Fetches the files of a plan's prebuilt artifacts into its stage. Returns the time spent waiting for the network. */
export async function fetchPrebuilt(
  ports: ReleaseServicePorts,
  plan: AnyPlan,
  stage: StageId,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<Outcome<number>> {
  let fetchMs = 0;
  for (const artifact of plan.prebuilt?.artifacts ?? []) {
    if ((await releaseWith(ports, plan, artifact)) !== null) continue;
    const { id, url, sha256, broughtBy } = artifact;
    progress({
      step: `artifact ${id}`,
      text: `${sha256} ${url === null ? `uploaded by ${broughtBy}` : `from ${url}`}`,
    });
    const askedMs = ports.clock.monotonicMs();
    const fetched = await ports.prebuilt.fetch({ plan, artifact, stage }, signal);
    if (!fetched.ok) return fetched;
    if (url !== null) fetchMs += ports.clock.monotonicMs() - askedMs;
  }
  return ok(fetchMs);
}

/** Places the prebuilt artifacts, instead of running the steps. */
export async function placePrebuilt(
  ports: ReleaseServicePorts,
  plan: AnyPlan,
  stage: StageId,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<Outcome<StepsRun>> {
  const incomplete = whyIncomplete(plan);
  if (incomplete !== null) return refused(incomplete);
  for (const artifact of plan.prebuilt?.artifacts ?? []) {
    const request = { plan, artifact, stage };
    const release = await releaseWith(ports, plan, artifact);
    progress({ step: `artifact ${artifact.id}`, text: release === null ? 'unpacking' : 'as in the last release' });
    const placed = await (release === null
      ? ports.prebuilt.unpack(request, signal)
      : ports.prebuilt.copy(request, release));
    if (!placed.ok) return placed;
  }
  return ok(NO_STEPS);
}

/**
 * Returns the release of a rollback, or the one that served last if the same recipe made it from the same file. The
 * file therefore need not be kept separately, even for a queued deployment of another commit with the same bytes.
 */
async function releaseWith(
  ports: ReleaseServicePorts,
  plan: AnyPlan,
  { id, sha256 }: PrebuiltArtifact,
): Promise<SealedRelease | null> {
  const earlier = plan.filesFrom && (await ports.releases.verify(plan.filesFrom));
  if (earlier?.ok) return earlier.value;
  const served = await ports.served(plan.target);
  if (served?.plan.source.recipeDigest !== plan.source.recipeDigest) return null;
  if (served.plan.prebuilt?.artifacts.some((one) => one.id === id && one.sha256 === sha256) !== true) return null;
  const verified = await ports.releases.verify(served.release);
  return verified.ok ? verified.value : null;
}
