// `MigrationPort.rehearse` for a project: tries a release on a copy of the whole project, while the live one serves.

import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { checksOf, projectOf, type RehearsalContract, type StateContract, traitsOf } from '@idunn/config';
import { isWithin, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ReleaseProgress } from '@idunn/release';
import type { ComposeContext } from '../context.ts';
import { largeFoldersOf } from '../data/folders/seen.ts';
import { hasNewLink, whatCopyLacks } from '../links/on-copy.ts';
import { dataDirectory, livePlacement } from '../names.ts';
import { copiedPlaces } from '../outside/record.ts';
import { withPauseCause } from '../overlap/judge.ts';
import type { RunnableProject } from '../ports.ts';
import { type UpgradeTrial, upgradeTrialFor } from '../postgres/trial.ts';
import { abandonedAnonymous } from '../read/abandoned.ts';
import { checkVolumes, fileSyncOf, mountsInData } from '../run/mounts.ts';
import { withSlotsOf } from '../run/own-volumes.ts';
import { prepareProject } from '../run/prepare.ts';
import { displacedBy } from '../run/sync-files.ts';
import { projectWrites } from '../watch/status.ts';
import { afterStart, type FollowUp } from './after-start.ts';
import { attempt } from './attempt.ts';
import { type IsolatedCopy, onCopy } from './copy.ts';
import { surveyOwnFiles } from './dropped-files.ts';
import { passed, untried, withWritesLeftBehind } from './findings.ts';
import { hostPathsOf } from './isolate.ts';
import { readMemo, type TrialMemo, writeMemo } from './memo.ts';
import { servicesWithRotatedSecrets } from './outdated.ts';
import { rehearseScaling } from './scaling.ts';
import { fitting, type LeftOut, type ProjectShape, withoutUnfit } from './selection.ts';
import { changedServices } from './services.ts';
import { websiteServices } from './start.ts';
import { freeMemoryBytes, memoryOfServices } from './usage.ts';
import {
  changedSettings,
  endedByItself,
  isKnown,
  nextStep,
  nextStepOfMove,
  refusalOf,
  type StartFailure,
  wayToTry,
} from './verdict.ts';
import { isEmptyData, isLargerThan } from './written.ts';

/** A project that did not get healthy on its last copy, in either version, gets only this long. */
const SHORT_TIMEOUT_MS = 15_000;

/** In a take-over, `movesFrom` names the plain Compose project that serves instead of a live version. */
type ProjectChange = StateChange & { readonly movesFrom?: string };

interface Trial {
  readonly copy: IsolatedCopy;
  readonly change: ProjectChange;
  readonly state: StateContract;
  readonly rehearsal: RehearsalContract;
  readonly project: RunnableProject;
  readonly old: FollowUp['old'];
  readonly shape: ProjectShape;
  readonly memo: TrialMemo;
  readonly upgrade: UpgradeTrial | null;
  readonly progress: ReleaseProgress;
}

export async function rehearseProject(
  context: ComposeContext,
  change: ProjectChange,
  signal: AbortSignal,
  progress: ReleaseProgress = () => {},
): Promise<Outcome<MigrationRehearsal>> {
  const { plan, release, incumbent } = change;
  const { target, launch, state, rehearsal } = plan;
  if (state === null || rehearsal === null) throw new TypeError('a project always has a state and a rehearsal');
  const isEmpty = (incumbent ?? change.movesFrom) === undefined && (await isEmptyData(dataDirectory(state)));
  const own = await surveyOwnFiles(context, change, signal);
  if (!own.ok) return own;
  const { dropped, carried } = own.value;
  const withDropped = (found: MigrationRehearsal) => (dropped.length === 0 ? found : { ...found, dropped });
  if (isEmpty) {
    // An older command knows only the second text.
    for (const text of [MARKS.noData, MARKS.notTried]) progress({ step: 'trial', text });
    const services = projectOf(launch)?.services.map(({ name }) => name) ?? [];
    return ok(withDropped({ ...untried(services, MARKS.noData), hasNoData: true }));
  }
  const scaled = await rehearseScaling(context, change, signal);
  if (!scaled.ok) return scaled;
  if (scaled.value !== null) return ok(withDropped(scaled.value));
  progress({ step: 'trial', text: 'copying the data' });
  return onCopy(context, { target }, async (copy) => {
    const { placement } = copy;
    const project = await prepareProject(context, { target, release, launch }, placement, signal);
    if (!project.ok) return project;
    // Refuse now if a volume is gone. Once the live version was stopped, neither version could start without it.
    const mounts = mountsInData(project.value, Object.keys(project.value.model.services));
    const inUse = livePlacement(context, target, state);
    const volumesChecked = await checkVolumes(inUse, mounts);
    if (!volumesChecked.ok) return volumesChecked;
    const displaced = await displacedBy({ ...fileSyncOf(context, project.value, mounts), placement: inUse });

    const before = incumbent && { target, release: incumbent.release, launch: incumbent.plan.launch };
    const live = before && (await prepareProject(context, before, placement, signal));
    const old = incumbent && live?.ok ? { project: live.value, health: incumbent.plan.health } : null;
    const versions = { old: old?.project ?? null, next: project.value, progress };
    const upgradeTrial = await upgradeTrialFor(copy, change, versions, signal);
    if (!upgradeTrial.ok) return upgradeTrial;
    const upgrade = upgradeTrial.value;
    const dataLoss = old && (await whyDropsData(change, state, upgrade?.sources ?? [], old.project, project.value));
    if (dataLoss !== null) return refused(dataLoss);

    const { model } = project.value;
    const edited = changedServices(old?.project.model ?? null, model).filter((one) => !checksOf(launch).includes(one));
    const changed = edited.length > 0 ? edited : await servicesWithRotatedSecrets(context, change, signal);
    const shape = { model, ...websiteServices(plan), changed };
    const memo = await readMemo(context, target, JSON.stringify([rehearsal.network, rehearsal.timeoutMs]));
    const trial = { copy, change, state, rehearsal, project: project.value, old, shape, memo, upgrade, progress };
    const [tried, writes] = await Promise.all([tryInRounds(trial, signal), projectWrites(context, target)]);
    const rehearsed = tried.ok && upgrade ? await upgrade.complete(tried.value, signal) : tried;
    if (!rehearsed.ok) return rehearsed;
    const judged = await withPauseCause(context, { change, rehearsed: rehearsed.value, onCopy: model }, signal);
    const hasData = await reachesData(project.value, state);
    const found = {
      ...judged,
      ...(!hasData && { hasNoData: true as const }),
      ...(displaced.length > 0 && { displaced }),
    };
    return ok(withDropped(withWritesLeftBehind(found, target, writes, carried)));
  });
}

/** Whether the project has data of its own, or may write to that of the machine or of another service. */
async function reachesData({ model, placement, launch }: RunnableProject, state: StateContract): Promise<boolean> {
  const writesOutside =
    [...hostPathsOf(model, placement).values()].includes(true) || traitsOf(state).unprotected.length > 0;
  return writesOutside || whatCopyLacks(launch) !== null || !(await isEmptyData(dataDirectory(state)));
}

/**
 * Refuses a release that stops mounting a volume with data. A new image may have its `VOLUME` at another path, as
 * PostgreSQL 18 does. A rollback is never refused for that.
 */
async function whyDropsData(
  { plan: { target }, incumbent, migrations, newState }: StateChange,
  state: StateContract,
  upgradedPaths: readonly string[],
  old: RunnableProject,
  next: RunnableProject,
): Promise<Refusal | null> {
  if (newState === true || migrations.length === 0) return null;
  const projects = [{ ...old, model: withSlotsOf(old.model, next.model) }, next];
  const [before = [], after = []] = projects.map((project) =>
    mountsInData(project, Object.keys(project.model.services)).map(({ path }) => path),
  );
  const [data, declared] = [dataDirectory(state), incumbent?.plan.state?.project?.volumes ?? []];
  const abandoned = await abandonedAnonymous(data, { before, after: [...after, ...upgradedPaths], declared });
  if (abandoned.length === 0) return null;
  const reason = `This release no longer mounts ${abandoned.join(' and ')} of ${data}, where ${target} has data.`;
  const remedy =
    'That is an anonymous volume, or a VOLUME of an image. Keep its path. ' +
    `To go on without that data, run idunn up ${target} --new-state, which deletes nothing.`;
  return refusal('compose-drops-data', reason, { remedy });
}

/**
 * Starts the project on the copy until there is a verdict. Each further round leaves out more containers: those that do
 * not fit in memory, or that cannot run on any copy. That is why the loop ends.
 */
async function tryInRounds(trial: Trial, signal: AbortSignal): Promise<Outcome<MigrationRehearsal>> {
  const { copy, change, state, rehearsal, project, old, shape, memo, upgrade, progress } = trial;
  const { context, placement } = copy;
  const { plan, replay: orders } = change;
  const linkedBytes = (await largeFoldersOf(context, plan.target, state)).reduce((sum, { bytes }) => sum + bytes, 0);
  if (await isLargerThan(dataDirectory(state), rehearsal.copyLimitBytes + linkedBytes)) {
    const because = 'the data is larger than rehearsal.copy_limit_bytes';
    return giveUp(
      trial,
      { kind: 'room', service: null, because, lastLines: [] },
      'Raise that to have deployments rehearsed.',
    );
  }

  const stillUnfit = memo.unfit.filter((name) => !shape.changed.includes(name));
  const memory = await memoryOfServices(context, plan.target, change.movesFrom);
  const leftOutOrReason = fitting(shape, withoutUnfit(shape, stillUnfit), memory, freeMemoryBytes());
  if (typeof leftOutOrReason === 'string')
    return giveUp(trial, { kind: 'room', service: null, because: leftOutOrReason, lastLines: [] });

  const isCopied = (path: string): boolean => copiedPlaces(state).some(({ name }) => isWithin(path, name));
  const hostPaths = [...hostPathsOf(project.model, placement).keys()].filter((path) => !isCopied(path));
  const hasNetwork = rehearsal.network === true;
  const common = { state, hasNetwork, changed: shape.changed, runsOneOffs: change.migrations.length > 0, progress };
  const countsData = orders?.countsData === true;
  let timeoutMs = Math.min(rehearsal.timeoutMs, memo.untried?.kind === 'late' ? SHORT_TIMEOUT_MS : Infinity);
  for (let leftOut: LeftOut = leftOutOrReason; ;) {
    const start = { ...common, project, health: plan.health, leftOut, timeoutMs };
    const first = { ...start, upgrade, countsData, writtenBy: old?.project };
    const tried = await attempt(copy, first, signal, async (started, stop) => ({
      steady: started.steady,
      findings: await afterStart(copy, started, { start, old: upgrade ? null : old, orders }, stop),
    }));
    // The outer outcome says whether the attempt could be made. The inner one says whether the project started.
    if (!tried.ok) return tried;
    if (tried.value.ok) {
      const unfit = [...leftOut].flatMap(([name, why]) => (why === 'unfit' ? [name] : []));
      const { steady, findings } = tried.value.value;
      const learned = { unfit, passed: { release: change.release, steady } };
      await writeMemo(context, plan.target, { atMs: memo.atMs, settings: memo.settings, ...learned });
      return ok(passed(findings, { plan, changed: shape.changed, leftOut, hostPaths }));
    }

    const { failure } = tried.value;
    if (failure.provider !== undefined) return giveUp(trial, failure, 'A copy never reaches the live one.');
    if (isKnown(failure, memo.untried)) return giveUp(trial, failure);
    // This service failed in both versions before. It was retried because it changed, so leave it out again.
    const moreLeftOut = withoutUnfit(
      shape,
      memo.unfit.filter((name) => name === failure.service),
      leftOut,
    );
    if (moreLeftOut.size > leftOut.size) {
      leftOut = moreLeftOut;
      continue;
    }
    // The start had only the shortened timeout, so try again with the full one.
    if (failure.kind === 'late' && timeoutMs < rehearsal.timeoutMs) {
      timeoutMs = rehearsal.timeoutMs;
      continue;
    }
    timeoutMs = rehearsal.timeoutMs;

    if (old !== null) progress({ step: 'trial', text: `${failure.because}; trying the live version on a copy` });
    // The live version's migration may refuse newer data, so it is skipped if that version is behind the data. It still
    // runs if the network may be the cause: only that shows whether both versions need the network.
    const runsOneOffs = start.runsOneOffs && !(change.isIncumbentBehind && endedByItself(failure));
    const liveStart = { ...start, timeoutMs, runsOneOffs, progress: undefined };
    const live = old && (await attempt(copy, { ...liveStart, ...old }, signal, async () => null));
    if (live?.ok === false) return live;

    const liveResult = live === null ? 'none' : live.value.ok ? 'passed' : live.value.failure;
    const round = { failure, live: liveResult, shape, leftOut, hasStandIns: hostPaths.length > 0 } as const;
    const next = change.movesFrom ? nextStepOfMove(round, projectOf(plan.launch)?.grants ?? []) : nextStep(round);
    // A new link may be all that the new version lacks, because a copy reaches no linked service (C2).
    if (next === 'refuse' && hasNewLink(change.incumbent?.plan.launch, plan.launch))
      return giveUp({ ...trial, old: null }, failure);
    if (next === 'refuse') {
      const working = liveResult === 'passed' ? change.incumbent?.plan.launch : undefined;
      return refused(refusalOf(plan.target, failure, hasNetwork, working && changedSettings(working, plan.launch)));
    }
    if (next === 'untried') return giveUp(trial, failure);
    leftOut = next;
  }
}

async function giveUp(trial: Trial, failure: StartFailure, advice?: string): Promise<Outcome<MigrationRehearsal>> {
  const { copy, change, rehearsal, old, shape, memo, progress } = trial;
  const { kind, service, lastLines } = failure;
  const isCompared =
    kind !== 'room' && failure.provider === undefined && (old !== null || isKnown(failure, memo.untried));
  const because = isCompared ? `${failure.because}, and the live version fails on a copy too` : failure.because;
  // The next rehearsal waits less only if both versions have timed out.
  const learned = { release: change.release, service, kind: isCompared ? kind : 'other' };
  await writeMemo(copy.context, change.plan.target, { ...memo, untried: learned, passed: undefined });
  progress({ step: 'trial', text: MARKS.notTried });
  const output = lastLines.length === 0 ? '' : `Its last line there: ${lastLines.at(-1)}\n`;
  const way = whatCopyLacks(change.plan.launch) ?? wayToTry(failure, rehearsal.network === true);
  return ok(untried(shape.changed, because, advice ?? output + way));
}
