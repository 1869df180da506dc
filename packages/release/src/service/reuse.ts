import {
  type AnyPlan,
  asksForRebuild,
  awaitsCarriedBuild,
  differsOnlyInDomains,
  differsOnlyInVariables,
  importsImages,
  launchHas,
  onlyEntersRegion,
  onlyEntersSandbox,
} from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { LastBuild } from '../cache/last-build.ts';
import type { ReleaseProgress } from '../ports/release-port.ts';
import type { StageId } from '../ports/source-port.ts';
import { heldLayers } from './image-layers.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { stagedArtifacts } from './prebuilt.ts';

export interface Reuse {
  /** The provenance of the files that are now in the stage. `null` if the steps must run. */
  readonly carried: Digest | null;
  /** Set if the build is to be remembered under this key. */
  readonly key?: Digest;
  /** The build that the files come from, if it is the target's last one. */
  readonly last?: LastBuild;
}

/** The note that a build was reused. It names the step `cache`, because `up` leaves that step's notes on the screen. */
export const reusedNote = (why: string) => ({ step: 'cache', text: `${MARKS.reusedBuild}: ${why}` });

/** Why the files of the plan that served last also do for this one, or `null`. */
function whyServedFits(plan: AnyPlan, served: AnyPlan): string | null {
  if (differsOnlyInDomains(plan, served)) return 'only domains or the password have changed';
  if (differsOnlyInVariables(plan, served)) return 'only variables have changed';
  if (onlyEntersRegion(plan, served)) return 'the service only enters the region';
  return onlyEntersSandbox(plan, served) ? 'only a new commit is built in the sandbox' : null;
}

/**
 * Puts the files of an earlier build into the stage, so that no step runs. A promoted or authorized build comes first.
 * The serving build is reused if only variables or domains change. The target's last build is reused if the steps would
 * get the same inputs.
 */
export async function reuseBuild(
  ports: ReleaseServicePorts,
  plan: AnyPlan,
  { stage, isWhole }: { readonly stage: StageId; readonly isWhole: boolean },
  progress: ReleaseProgress,
): Promise<Outcome<Reuse>> {
  const placeBuild = async (build: Digest, note: Parameters<ReleaseProgress>[0]): Promise<Outcome<Reuse>> => {
    await ports.stages.spoil(stage);
    const held = (await heldLayers(ports.releases, plan)).map(({ file }) => file);
    const placed = await ports.builds.place(build, stage, stagedArtifacts(plan), held);
    if (placed.ok && placed.value !== null) progress(note);
    return placed.ok ? ok({ carried: placed.value }) : placed;
  };

  const authorizedBuild = plan.source.authorization?.build ?? null;
  if (plan.prebuilt !== undefined && !awaitsCarriedBuild(plan)) return ok({ carried: null });
  if (plan.promoted !== undefined) {
    const { from, build } = plan.promoted;
    const placed = await placeBuild(build, reusedNote(`it comes from ${from}`));
    if (!placed.ok || placed.value.carried !== null) return placed;
    const remedy = `Promote again. To build the commit anew, run idunn up ${plan.target} --no-cache.`;
    return refused(refusal('build-export-missing', `The build of ${from} is not on ${plan.machine}.`, { remedy }));
  }
  if (authorizedBuild !== null) {
    const placed = await placeBuild(authorizedBuild, { step: 'carried build', text: authorizedBuild });
    // A second build of an image has another id, so it could never be the authorized one.
    if (!placed.ok || placed.value.carried !== null || !importsImages(plan.launch)) return placed;
    const reason = `The authorized build ${authorizedBuild} is not on ${plan.machine}.`;
    return refused(refusal('build-export-missing', reason, { remedy: 'Run idunn ladder promote again.' }));
  }

  if (plan.steps.length === 0) return ok({ carried: null });
  const rollbackRelease = plan.filesFrom && (await ports.releases.verify(plan.filesFrom));
  if (rollbackRelease?.ok) return placeBuild(rollbackRelease.value.build, reusedNote('this is a rollback'));
  // Such images also depend on the variables, the Git history and Docker. Docker's own cache knows what has changed.
  if (launchHas(plan.launch, 'keeps-images')) return ok({ carried: null });

  const served = await ports.served(plan.target);
  const why = served && whyServedFits(plan, served.plan);
  if (served !== null && why !== null) {
    const verified = await ports.releases.verify(served.release);
    if (verified.ok) return placeBuild(verified.value.build, reusedNote(why));
  }

  // Skip the last build if only part of the tree is staged. Every step is then cached, and the step cache is faster
  // than a copy.
  const { lastBuilds } = ports;
  if (lastBuilds === undefined || !isWhole) return ok({ carried: null });
  const sources = await ports.stages.artifact(stage, { id: 'sources', kind: 'directory', path: '.' });
  if (!sources.ok) return ok({ carried: null });
  const key = await lastBuilds.keyOf(plan, sources.value.files);
  const buildAnew = ok({ carried: null, key });
  const last = await lastBuilds.read(plan.target);
  if (last?.key !== key || (served !== null && asksForRebuild(plan, served.plan))) return buildAnew;
  const built = await ports.releases.verify(last.release);
  if (!built.ok || (await ports.isRevoked?.(built.value.build)) === true) return buildAnew;

  const { commit } = last;
  const isOtherCommit = commit !== plan.source.commit;
  if (isOtherCommit && (await lastBuilds.embedsCommit(plan, stage, sources.value.files, { ...built.value, commit }))) {
    return buildAnew;
  }
  const note = reusedNote(`the sources and steps are those of ${commit.slice(0, 7)}`);
  const placed = await lastBuilds.keepingRecipe(plan, stage, () => placeBuild(built.value.build, note));
  if (!placed.ok) return placed;
  return placed.value.carried === null ? buildAnew : ok({ ...placed.value, key, last });
}
