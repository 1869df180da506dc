import { differsOnlyInOverlap, type Plan, shareOf, traitsOf } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { Deployable } from '../../records/replica.ts';
import { ROLLOUT_LIMIT, type RolloutRecord } from '../../records/rollout.ts';
import { scaleOf } from '../../records/scale.ts';
import { requestedSplit } from '../../records/transaction.ts';
import { isRevoked } from '../checks/permit.ts';
import { runsBeforeGrant } from '../checks/strategy.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { announceCanary } from '../region/announce.ts';
import { isRegional } from '../region/home.ts';
import { isPast, overdueIn } from '../steps/deadline.ts';
import { type Persist, persist } from '../steps/decision.ts';
import { planOf, type RolloutEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { atStage, paused } from './changes.ts';
import { incumbentState, passChecks, type RolloutContext } from './checks.ts';
import { NO_LIVE_VERSION, NOT_ALIKE, noSplit, splitTerms } from './split.ts';

const NO_SHARE = 'the new version cannot answer beside the old version, as its state, route or capabilities differ';

/** What a rollout takes from its policy, or from the request for a split. */
type Terms = Pick<RolloutRecord, 'policy' | 'rules' | 'isSplit'>;

/** Records the rollout once its candidate may have traffic. Returns if the deployment has no stages and no split. */
export function* beginRollout(at: RolloutContext, { policy, canShare }: RolloutEvidence): FallibleSteps {
  const { tx, e } = at;
  const terms = termsOf(requestedSplit(tx), policy);
  if (terms === null && policy.kind !== 'unknown') return;
  const incumbent = yield* terms?.isSplit ? incumbentOfSplit(at) : incumbentOfStages(at);
  if (incumbent === null) return;

  const kind = terms === null ? ok('none' as const) : shareFor(at, incumbent, canShare);
  if (!kind.ok) return yield fail(kind.refusal);
  if (terms?.isSplit && kind.value === 'none') return yield fail(noSplit(tx.target, NOT_ALIKE));
  const checked = passChecks(at, kind.value).next();
  if (checked.done !== true) {
    const { value: decision } = checked;
    if (decision.kind !== 'wait' || !isPast(e, at.untilMs)) return yield decision;
    const why = refusal('phase-deadline', `The rollout could not begin in time: it waited for ${decision.what}.`);
    return yield fail(overdueIn(why, at.plan, at.phase));
  }
  if (terms === null) throw new Error('the checks need a policy');
  if (kind.value !== 'none') yield* announceCanary(at);
  yield { ...recordFirstStage(at, incumbent, terms, kind.value), ...checked.value };
}

/** `null` if no split is asked for, and no policy is known to have stages. */
function termsOf(split: number | undefined, policy: RolloutEvidence['policy']): Terms | null {
  const known = policy.kind === 'seen' ? policy.value : null;
  if (split !== undefined) return splitTerms(split, known?.rollout?.by);
  if (known?.rollout === undefined) return null;
  return { policy: { name: known.name, digest: known.digest }, rules: known.rollout };
}

const isOutOfService = (at: RolloutContext, admitted: Deployable): boolean =>
  at.e.target.stranded !== null || isRevoked(at.e, admitted.build) || incumbentState(at) === 'waits';

/** The version to compare with. Without one, the deployment has no stages. */
function* incumbentOfStages(at: RolloutContext): Steps<Deployable | null> {
  const { tx, e, subject } = at;
  const { admitted, awaitedBy } = e.target;
  // The same release with different secrets is not a new build, so there is nothing to judge.
  if (admitted === null || admitted.incarnation === subject.incarnation || awaitedBy === tx.id) return null;
  const skip = (because: string): Persist =>
    persist(tx.state, { staging: 'skipped', entered: [{ phase: at.phase, note: `no stages: ${because}` }] });
  if (isOutOfService(at, admitted)) yield skip('there is no live version to compare with');
  // A new number of replicas or a new domain must not wait for stages.
  if (keepsUnchanged(at.plan) && admitted.revision === subject.revision && admitted.build === subject.build)
    yield skip('the version is the same, and only its settings change');
  if (onlyAllowsOverlap(at, admitted)) yield skip('the version is the same, and may overlap from now on');
  if (entersRegion(at, admitted) && admitted.revision === subject.revision)
    yield skip('the version is the same, and enters the region');
  return admitted;
}

const entersRegion = ({ e, plan }: RolloutContext, incumbent: Deployable): boolean =>
  isRegional(plan) && !isRegional(planOf(e, incumbent.plan));

/** A failover during the stages starts the old version, so the region must have it. */
const notInRegionYet = (target: string, { revision }: Deployable): Refusal =>
  refusal('rollout-unsupported', `${target} cannot have stages or a split: its live version is not in the region.`, {
    remedy: `First deploy [region] and no other change, with idunn up ${target} --ref ${revision}`,
  });

/** The version that keeps the rest of the traffic. A split is never skipped, as the candidate would then get all. */
function* incumbentOfSplit(at: RolloutContext): FallibleSteps<Deployable> {
  const { admitted } = at.e.target;
  if (admitted === null || isOutOfService(at, admitted)) return yield fail(noSplit(at.tx.target, NO_LIVE_VERSION));
  if (admitted.incarnation !== at.subject.incarnation) return admitted;
  return yield fail(noSplit(at.tx.target, 'this release is the live one'));
}

/**
 * Whether the deployment changes nothing but the setting that allows overlap. Such a deployment skips the stages: they
 * need a live version that already allows overlap, and they would have nothing new to judge.
 */
function onlyAllowsOverlap({ e, plan }: RolloutContext, incumbent: Deployable): boolean {
  const old = planOf(e, incumbent.plan);
  return runsBeforeGrant(plan) && !runsBeforeGrant(old) && differsOnlyInOverlap(plan, old);
}

/** The kind of traffic that the candidate can share. Planning checked this, but the policy may have new stages. */
function shareFor(at: RolloutContext, incumbent: Deployable, canShare: boolean): Outcome<RolloutRecord['shareOf']> {
  const { tx, e, plan } = at;
  const wanted = requestedSplit(tx) === undefined ? 'stages' : 'a split';
  const kind = shareOf(plan, planOf(e, incumbent.plan), scaleOf(e.target).highest, wanted);
  if (!kind.ok) return kind;
  if (entersRegion(at, incumbent)) return refused(notInRegionYet(tx.target, incumbent));
  const mustOverlap = runsBeforeGrant(plan) || keepsUnchanged(plan);
  if (mustOverlap && at.phase !== 'warming') return refused(cannotOverlap(at, incumbent));
  if (!canShare) return refused(refusal('route-cannot-share', `The proxy of ${tx.target} cannot share its traffic.`));
  return at.phase === 'warming' && !leavesDependents(at, planOf(e, incumbent.plan)) ? kind : ok('none');
}

function cannotOverlap({ tx, e }: RolloutContext, incumbent: Deployable): Refusal {
  const { target, migration } = tx;
  const breaks = migration?.database?.breaksOld ?? [];
  const because =
    breaks.length > 0
      ? `the old build would break (${breaks.join('; ')})`
      : migration?.from !== migration?.to
        ? 'it changes the name of the schema'
        : (migration?.database?.unshared ?? 'the build that serves does not allow overlap');
  const cause = because.replace(/\.$/, '');
  const isSplit = requestedSplit(tx) !== undefined;
  const wanted = isSplit ? 'is to be split' : 'has stages';
  const reason = `${target} ${wanted}, but this deployment must stop the old build first: ${cause}.`;
  const old = planOf(e, incumbent.plan);
  const { isFencedByLogin, hasFiles } = traitsOf(old.state);
  const setting = hasFiles ? 'shared_writers' : 'overlap';
  const lacksSetting = isFencedByLogin && !runsBeforeGrant(old);
  const advice = lacksSetting
    ? `First deploy ${setting} = true and no other change, with idunn up ${target} --ref ${incumbent.revision}`
    : 'Make a change that the old build survives';
  const without = isSplit
    ? 'without --split'
    : `under a policy without [rollout], as after idunn rollout disable ${target}`;
  const remedy = `${advice}, or deploy this one ${without}.`;
  return refusal('rollout-cannot-overlap', reason, { remedy });
}

/**
 * True if the candidate drops a capability's schema, and the dependents that need it will be deployed only after its
 * admission.
 */
function leavesDependents({ tx, plan }: RolloutContext, incumbent: Plan): boolean {
  if (tx.request.kind !== 'up' || tx.request.movesWith === undefined) return false;
  const offers = ({ name, schema }: Plan['capabilities'][number]): boolean =>
    plan.capabilities.some(
      (offered) => offered.name === name && [offered.schema, ...offered.compatible].includes(schema),
    );
  return !incumbent.capabilities.every(offers);
}

const buildOf = ({ incarnation, build, revision }: Deployable) => ({ incarnation, build, revision });

function recordFirstStage(
  { tx, e, subject, launch }: RolloutContext,
  incumbent: Deployable,
  terms: Terms,
  kind: RolloutRecord['shareOf'],
): Persist {
  const blank: RolloutRecord = {
    schema: 'idunn.rollout/v1',
    transaction: tx.id,
    target: tx.target,
    base: buildOf(incumbent),
    candidate: { ...buildOf(subject), activation: launch.id },
    ...terms,
    shareOf: kind,
    state: 'observing',
    stage: 1,
    share: 0,
    window: 1,
    undecided: 0,
    decisions: [],
    begunAt: e.now,
  };
  const rollouts = [tx.id, ...(e.target.rollouts ?? [])];
  return persist(tx.state, {
    rollout: kind === 'none' ? paused(blank, NO_SHARE, false) : atStage(blank, 1),
    clock: 'restart',
    // A restart must not yield to a split, which may stand for weeks (I9).
    target: { rollouts: rollouts.slice(0, ROLLOUT_LIMIT), ...(e.target.awaitedBy === tx.id && { awaitedBy: null }) },
    extra: rollouts.slice(ROLLOUT_LIMIT).map((id) => ({ kind: 'rollout', id, value: null })),
  });
}
