import { type AnyPlan, layersArtifact, planDigest, type SealedArtifact, type SealedRelease } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { mayShareFiles } from '../adapters/install-files.ts';
import { checkAuthorizedBuild, verifyAuthorization } from '../authorization/frozen.ts';
import { packageAltered } from '../package/manifest.ts';
import { isPackagePlan } from '../package/source.ts';
import { hasSharedDamage, type ReleaseProgress } from '../ports/release-port.ts';
import type { StageId } from '../ports/source-port.ts';
import { abridged } from '../seal/long-lists.ts';
import { signedProvenance } from '../seal/provenance.ts';
import { buildDigest, sealRelease } from '../seal/seal.ts';
import { type ListedTree, NEEDS_WHOLE_TREE } from '../source/listed-tree.ts';
import type { Collector } from './collect.ts';
import { layersOrigin, withHeldLayers } from './image-layers.ts';
import { changedInterpreter, hostInterpreters } from './interpreters.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { placePrebuilt, stagedArtifacts } from './prebuilt.ts';
import { type Reuse, reuseBuild, reusedNote } from './reuse.ts';
import { NO_STEPS, runSteps } from './steps.ts';
import { aborted } from './work.ts';

export interface SealContext extends ReleaseServicePorts {
  readonly collector: Collector;
  /**
   * Puts the exact tree and the pinned inputs into the plan's stage. If only part of the tree is staged, it returns the
   * list of all files, and otherwise `undefined`.
   */
  materialize(how?: 'whole'): Promise<Outcome<ListedTree | undefined>>;
  readonly listed?: ListedTree | undefined;
}

type Sealed = SealedRelease & { readonly stepsMs: number };

/**
 * Runs the steps, seals the artifacts, signs the provenance and installs the release. For a plan that is already
 * sealed, returns the existing release.
 */
export async function seal(
  ports: SealContext,
  plan: AnyPlan,
  stage: StageId,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<Outcome<Sealed>> {
  const existing = await sealedBefore(ports, plan, progress);
  if (existing !== null) return existing;
  // I5: the plan's own claim to be authorized is verified like any other.
  const authorized = verifyAuthorization(plan);
  if (!authorized.ok) return authorized;
  const listed = await ports.materialize();
  if (!listed.ok) return listed;
  if (listed.value === undefined) return build(ports, plan, stage, signal, progress);
  const sealed = await build({ ...ports, listed: listed.value }, plan, stage, signal, progress);
  await ports.stepCache.evict(plan);
  if (sealed.ok || sealed.refusal.code !== 'stage-mismatch') return sealed;
  // The partly staged tree was not enough, or a file that was to be reused is damaged. So build again, with every file
  // staged from the source.
  const whole = await ports.materialize('whole');
  return whole.ok ? build(ports, plan, stage, signal, progress) : whole;
}

async function build(...[ports, plan, stage, signal, progress]: Parameters<typeof seal>): Promise<Outcome<Sealed>> {
  const lockfiles = await lockfilesOf(ports, plan, stage);
  if (!lockfiles.ok) return lockfiles;
  const reuse = await filesFromElsewhere(ports, plan, stage, signal, progress);
  if (!reuse.ok) return reuse;
  const { carried, key, last } = reuse.value;
  const make = plan.prebuilt === undefined ? runSteps : placePrebuilt;
  const steps = carried === null ? await make(ports, plan, stage, signal, progress) : ok(NO_STEPS);
  if (!steps.ok) return steps;
  const artifacts = await sealArtifacts(ports, plan, stage, carried === null ? ports.listed : undefined);
  if (!artifacts.ok) return artifacts;
  if (isPackagePlan(plan) && buildDigest(plan, artifacts.value) !== plan.package.build) {
    return packageAltered(`The archives of ${plan.package.digest} do not hold the files that it lists.`);
  }
  const interpreter = await sameInterpreter(ports, plan);
  if (!interpreter.ok) return interpreter;

  const { stepsMs, reused } = steps.value;
  const { contacted, images } = last ?? steps.value;
  const observed = { lockfiles: lockfiles.value, contacted, reused, images, carried };
  const provenance = signedProvenance(plan, artifacts.value, ports.key, observed);
  const release = sealRelease(plan, artifacts.value, provenance, ports.key.keyId);
  if (!release.ok) return release;
  const admitted = checkAuthorizedBuild(plan, release.value.build);
  if (!admitted.ok) return admitted;
  if (signal.aborted) return aborted(`Sealing ${plan.target}`);
  progress({ step: 'install', text: release.value.release });
  await ports.collector.hold(plan.target, release.value.release);
  const installed = await ports.releases.install(release.value, provenance, stage, stagedArtifacts(plan), {
    mayShare: mayShareFiles(plan),
    layers: layersOrigin(plan, carried === null && plan.prebuilt === undefined),
    treeOf: ports.listed?.treeOf,
    folder: plan.roots?.release,
    whenCopied: () => ports.keptStages?.keep(plan, stage),
  });
  if (!installed.ok) return installed;
  await ports.releases.remember(planDigest(plan), release.value.release);
  if (key !== undefined) {
    const { commit } = last ?? plan.source;
    await ports.lastBuilds?.write(plan.target, { key, release: release.value.release, commit, contacted, images });
  }
  await ports.stages.discard(stage);
  await ports.prebuilt.forget(plan);
  if (plan.promoted !== undefined) await ports.builds.forget?.(plan.promoted.build);
  return ok({ ...abridged(release.value), stepsMs });
}

/**
 * If this plan is already sealed, verifies and returns its release, or refuses if the release was altered. A live
 * release is never silently rebuilt. `null` means that a build is needed: there is no release, or only files that it
 * shares with other releases are damaged.
 */
async function sealedBefore(
  ports: SealContext,
  plan: AnyPlan,
  progress: ReleaseProgress,
): Promise<Outcome<Sealed> | null> {
  const release = await ports.releases.sealedUnder(planDigest(plan));
  if (release === null) return null;
  await ports.collector.hold(plan.target, release);
  const checked = await ports.releases.check(release);
  if (checked.ok && checked.value.setAside !== null) progress({ step: 'install', text: checked.value.setAside });
  const record = checked.ok ? await ports.releases.record?.(release) : null;
  const verified = record?.release === release ? ok(record) : await ports.releases.verify(release);
  if (verified.ok && plan.steps.length > 0) progress(reusedNote('nothing has changed'));
  if (verified.ok) return ok({ ...abridged(verified.value), stepsMs: 0 });
  if (!hasSharedDamage(verified.refusal)) return verified.refusal.code === 'release-missing' ? null : verified;
  progress({
    step: 'install',
    text: `${verified.refusal.reason} Other releases share that file, so it is built again.`,
  });
  return null;
}

/** A file in the exact tree pins what a profile's steps fetch. Digest it before any step can change it. */
async function lockfilesOf(
  ports: SealContext,
  { runners }: AnyPlan,
  stage: StageId,
): Promise<Outcome<Record<string, Digest>>> {
  const digests: Record<string, Digest> = {};
  for (const [profile, { lockfile }] of Object.entries(runners)) {
    if (lockfile === null) continue;
    const digest =
      ports.listed === undefined ? await ports.stages.fileDigest(stage, lockfile) : ports.listed.fileDigest(lockfile);
    if (digest === null && ports.listed !== undefined) return NEEDS_WHOLE_TREE;
    if (digest === null) {
      const reason = `${lockfile}, the lockfile of profile ${profile}, is not a regular file of the source tree.`;
      return refused(refusal('lockfile-missing', reason));
    }
    digests[lockfile] = digest;
  }
  return ok(digests);
}

async function filesFromElsewhere(...asked: Parameters<typeof seal>): Promise<Outcome<Reuse>> {
  const [ports, plan, stage, signal, progress] = asked;
  if (!isPackagePlan(plan)) return reuseBuild(ports, plan, { stage, isWhole: ports.listed === undefined }, progress);
  const placed = await ports.packages.place(plan, stage, signal);
  return placed.ok ? ok({ carried: placed.value }) : placed;
}

async function sealArtifacts(
  ports: ReleaseServicePorts,
  plan: AnyPlan,
  stage: StageId,
  listed: ListedTree | undefined,
): Promise<Outcome<SealedArtifact[]>> {
  const artifacts: SealedArtifact[] = [];
  for (const spec of stagedArtifacts(plan)) {
    const staged =
      listed === undefined || spec.from === 'input' ? await ports.stages.artifact(stage, spec) : listed.artifact(spec);
    const artifact = spec.id === layersArtifact(plan)?.id ? await withHeldLayers(ports.releases, plan, staged) : staged;
    if (!artifact.ok) return artifact;
    artifacts.push(artifact.value);
  }
  return ok(artifacts);
}

/** I2: the interpreter that is sealed is the one that was planned. */
async function sameInterpreter(ports: ReleaseServicePorts, { target, launch }: AnyPlan): Promise<Outcome<'same'>> {
  if (launch === undefined) return ok('same');
  const interpreters = hostInterpreters(launch).map(({ path }) => path);
  if (interpreters.length === 0) return ok('same');
  const questions = { target, interpreters, programs: [], secrets: [], directories: [], mounts: [], users: [] };
  const changed = changedInterpreter(launch, (await ports.host.look(questions)).interpreters);
  if (changed === undefined) return ok('same');
  return refused(refusal('interpreter-changed', `The interpreter ${changed} changed since ${target} was planned.`));
}
