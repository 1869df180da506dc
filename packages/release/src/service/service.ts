import {
  type AnyPlan,
  checkHost,
  checkPlanForAgent,
  checkStages,
  explicitWaits,
  hostQuestions,
  inputWarnings,
  isClusterBinding,
  isFromGit,
  PUSHED_ORIGIN,
  planDigest,
  refusedFaults,
  type SealedRelease,
  servicePlan,
  whyNotAdmitted,
  whyUnsandboxed,
  withChoices,
  withPinsOf,
  withPortsFreed,
} from '@idunn/config';
import { type Digest, digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isPackagePlan, type ResolvedPackage } from '../package/source.ts';
import type { Planned, PlanOrder, ReleasePort, ReleaseProgress, ReleaseService } from '../ports/release-port.ts';
import type { SourcePort, StageId } from '../ports/source-port.ts';
import type { ToolProvider } from '../ports/tool-port.ts';
import { createCommitReader, queuedReader } from '../project/commit-reader.ts';
import { createProjectReader } from '../project/reader.ts';
import { whyUnsaved } from '../project/unsaved.ts';
import { withCredentials } from '../source/access.ts';
import { NEEDS_WHOLE_TREE } from '../source/listed-tree.ts';
import { selectSource, sourceRequest } from '../source/selection.ts';
import { stageId, targetOf } from '../source/stage-paths.ts';
import { toolWarnings } from '../tools/grants.ts';
import { versionWarnings } from '../tools/mismatches.ts';
import { judgeOwnBuild } from '../trust/judge.ts';
import { plannerOf } from './choose-planner.ts';
import { createCollector } from './collect.ts';
import { declare, resolveWithoutGit } from './declare.ts';
import { whyExposed } from './exposure.ts';
import { judgeFirewall } from './firewall.ts';
import { accepted, checkRemoteSteward, ownTools, placeOfBinding } from './place.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { fetchPrebuilt } from './prebuilt.ts';
import { checkRetained } from './retained.ts';
import { usePlannedRoots, useSourceRoot } from './roots.ts';
import { type SealContext, seal } from './seal.ts';
import { createStageLists } from './stage-lists.ts';
import { whyOriginStale } from './stale-origin.ts';
import { createLanes, orDiskRefusal } from './work.ts';

/** Converts a result of `planAny` into a result of `plan`. */
export function onlyService(planned: Outcome<Planned<AnyPlan>>): Outcome<Planned> {
  if (!planned.ok) return planned;
  const plan = servicePlan(planned.value.plan);
  return plan.ok ? ok({ ...planned.value, plan: plan.value }) : plan;
}

/**
 * Implements the release service on top of its ports. Work for one target runs in order, and different targets run
 * concurrently.
 */
export function createReleaseService(ports: ReleaseServicePorts): ReleaseService & ToolProvider {
  const lanes = createLanes();
  const collector = createCollector(ports);
  const lists = createStageLists(ports);
  const installedOf = (target: string) => ports.installed?.find(({ binding }) => binding.binding.target === target);
  // A target's source has its own queue, so reading a declaration never waits for a build.
  const inTurn = createLanes();
  const source: SourcePort = {
    resolve: (request, signal) =>
      inTurn(request.target, async () => {
        await useSourceRoot(ports, request.target);
        return ports.source.resolve(request, signal);
      }),
    stage: (target, ...rest) => inTurn(target, () => ports.source.stage(target, ...rest)),
    addHistory: (target, ...rest) => inTurn(target, async () => ports.source.addHistory?.(target, ...rest) ?? ok(null)),
  };
  const sourceOf = (target: string): SourcePort => installedOf(target)?.source ?? source;
  const commits = createCommitReader({ ...ports, source }, collector);
  const projects = createProjectReader({ ...ports, source }, commits);

  async function plan(order: PlanOrder, signal: AbortSignal): Promise<Outcome<Planned<AnyPlan>>> {
    const { target, ref, choices = {}, portsTaken, trial } = order;
    const wholeFleet = order.fleet ?? ports.fleet();
    const bound = installedOf(target)?.binding ?? wholeFleet.bindings.get(target);
    if (bound === undefined) {
      return refused(
        refusal('target-unknown', `The fleet ${wholeFleet.id} has no valid binding for ${target.slice(0, 200)}.`),
      );
    }
    const place = placeOfBinding(ports, wholeFleet, bound);
    if (!place.ok) return place;
    const { fleet, machine, host, other } = place.value;
    // F1: run every check that does not need the source before fetching anything.
    const barred = whyNotAdmitted(bound.binding, choices.prebuilt ?? []);
    if (barred !== null) return refused(barred);
    const policy = await ports.policy(bound);
    if (!policy.ok) return policy;
    const authorized =
      bound.binding.source.selection === 'signed-authorization'
        ? await ports.authorizations.current(bound.binding)
        : ok(null);
    if (!authorized.ok) return authorized;
    const request = isFromGit(bound.binding.source) ? selectSource(bound.binding, ref, authorized.value) : ok(null);
    if (!request.ok) return request;
    const observedHost = await host.look(hostQuestions(fleet, bound));
    if (observedHost.ungranted !== undefined) return refused(observedHost.ungranted);
    const planner = plannerOf(bound.binding);
    const hostFacts =
      portsTaken === true || planner.mayFreePorts(bound.binding) ? withPortsFreed(observedHost) : observedHost;
    const stewardFaults = other === null ? [] : await checkRemoteSteward(ports, wholeFleet, bound);
    const faults = [...checkHost(fleet, bound, machine, hostFacts), ...stewardFaults];
    // A source on this machine costs no download. So planning goes on despite a missing program or secret, and reports
    // those faults together with the recipe's.
    const isLocalSource = bound.binding.source.origin === PUSHED_ORIGIN || bound.binding.source.origin?.startsWith('/');
    const mayDeferFaults =
      isLocalSource && faults.every(({ code }) => code === 'host-program-missing' || code === 'secret-unusable');
    if (faults.length > 0 && !mayDeferFaults) return refusedFaults(faults);

    const stale = ref === undefined ? await whyOriginStale({ ...ports, source }, bound.binding, signal) : null;
    if (stale !== null) return refused(stale);
    const resolved: Outcome<ResolvedPackage> = await (request.value === null
      ? resolveWithoutGit(ports, bound, ref, signal)
      : sourceOf(target).resolve({ ...request.value, ...(trial && { triedRecipe: trial.recipe }) }, signal));
    if (!resolved.ok) return faults.length > 0 ? refusedFaults(faults) : resolved;
    const { fetchMs } = resolved.value;
    const inputs = {
      fleet,
      machine,
      binding: bound,
      facts: withCredentials(bound.binding, resolved.value.facts),
      hostFacts,
    };
    const context = { ports, projects, order, place: place.value, observedHost, hostFaults: faults };
    const compiled = await planner.compile({ ...context, inputs, resolved: resolved.value }, signal);
    if (!compiled.ok) return compiled;
    const { plan: draft, recipe, takesOver } = compiled.value;

    const agentFaults = other === null ? [] : checkPlanForAgent(draft, recipe, bound, other.canGate());
    if (agentFaults.length > 0) return refusedFaults(agentFaults);
    const runsHere = other === null && !isClusterBinding(bound.binding);
    const fits = isPackagePlan(draft) ? await ports.packages.fits(draft, runsHere) : ok(null);
    if (!fits.ok) return fits;
    const stageFaults = checkStages(draft, bound, policy.value);
    if (stageFaults.length > 0) return refusedFaults(stageFaults);

    const served = (await ports.served(target))?.plan ?? null;
    const unsandboxed = recipe === undefined ? null : whyUnsandboxed(draft, inputs, served);
    if (unsandboxed !== null) return refused(unsandboxed);
    // A trial runs on throwaway data.
    const unsaved = order.trial ? null : whyUnsaved(bound.binding, { plan: draft, served }, compiled.value.unsaved);
    if (unsaved !== null) return refused(unsaved);
    const rules = (await ports.firewall?.(draft)) ?? { tcp: [], udp: [], notes: [] };
    // A restore only brings back what has served.
    if (!order.trial && !choices.restored) {
      const exposed = whyExposed(bound.binding, { plan: draft, served }, rules);
      if (exposed !== null) return refused(exposed);
      const inherited = served === null ? await ports.whyNotHandedOver?.(bound.binding) : null;
      if (inherited) return refused(inherited);
    }
    const original = draft.previewOf ?? bound.binding.staging_of;
    const production = original === undefined ? null : await ports.served(original);
    const chosen = withChoices(withPinsOf(draft, production?.plan), bound.binding, choices, served);
    if (!chosen.ok) return chosen;
    // A package's trust was already checked when it was resolved.
    const needsTrustCheck = policy.value !== null && chosen.value.package === undefined;
    const trusted = needsTrustCheck ? judgeOwnBuild(policy.value.policy, chosen.value) : ok({});

    const firewall = judgeFirewall({ target, stops: undefined, grants: [], ...takesOver }, rules.notes);
    if (firewall.refusal !== null) return refused(firewall.refusal);

    const explicit = explicitWaits(bound);
    const planned = { plan: chosen.value, fetchMs, ...(explicit.length > 0 && { explicitWaits: explicit }) };
    const warnings = [
      ...(resolved.value.warnings ?? []),
      ...compiled.value.warnings,
      ...firewall.warnings,
      ...inputWarnings(bound.binding, chosen.value),
      ...toolWarnings(chosen.value.tools ?? []),
      ...(recipe === undefined
        ? []
        : versionWarnings({
            recipe: recipe.recipe,
            binding: bound.binding,
            installed: chosen.value.tools ?? [],
            files: resolved.value.versionFiles ?? {},
            versions: observedHost.versions ?? {},
          })),
    ];
    return trusted.ok ? accepted(other, { ...planned, ...(warnings.length > 0 && { warnings }) }) : trusted;
  }

  async function materialize(
    planned: AnyPlan,
    stage: StageId,
    signal: AbortSignal,
    progress: ReleaseProgress,
    how?: 'whole',
  ): Promise<Outcome<{ readonly stage: Digest; readonly fetchMs: number }>> {
    if (planned.prebuilt !== undefined) return materializePrebuilt(planned, stage, signal, progress);
    const { target, source: facts } = planned;
    if (isPackagePlan(planned)) {
      const bound = ports.buildsOnly === true ? null : ports.fleet().bindings.get(target);
      if (bound === undefined) return refused(refusal('target-unknown', `${target} has no valid binding any more.`));
      await collector.endLeftBehind(target, stage);
      await ports.stages.begin(target, stage, collector.busyStages());
      const fetched = await ports.packages.fetch(planned, bound, signal, progress);
      return fetched.ok ? ok({ stage: planned.package.digest, fetchMs: fetched.value }) : fetched;
    }

    const stagedDigest =
      (how === undefined ? await lists.digestOf(stage) : null) ?? (await ports.stages.verified(stage, facts));
    let digest = stagedDigest;
    if (digest === null) {
      if (facts.files === undefined) progress({ step: 'source', text: `copying ${facts.commit} from ${facts.origin}` });
      const copy = async (): Promise<Outcome<Digest>> => {
        await collector.endLeftBehind(target, stage);
        await ports.stages.begin(target, stage, collector.busyStages());
        return lists.stage(planned, stage, how, (listener) =>
          sourceOf(target).stage(target, facts, stage, signal, listener),
        );
      };
      let staged = await copy();
      // A file kept from the last stage has changed. Copy again: the second attempt finds no kept files to reuse.
      if (staged === NEEDS_WHOLE_TREE) staged = await copy();
      if (!staged.ok) return staged;
      digest = staged.value;
    }
    const fetched = await placeInputs(planned, stage, signal, progress);
    if (!fetched.ok) return fetched;
    if (stagedDigest === null && !lists.has(stage)) await ports.stages.mark(stage);
    return ok({ stage: digest, fetchMs: fetched.value });
  }

  /**
   * The source is not staged, because nothing is built from it. Files that an earlier call fetched are verified and
   * kept.
   */
  async function materializePrebuilt(...request: Parameters<typeof materialize>): ReturnType<typeof materialize> {
    const [planned, stage, signal, progress] = request;
    if (!(await ports.stages.list()).includes(stage)) {
      await collector.endLeftBehind(planned.target, stage);
      await ports.stages.begin(planned.target, stage, collector.busyStages());
    }
    const inputs = await placeInputs(planned, stage, signal, progress);
    if (!inputs.ok) return inputs;
    const files = await fetchPrebuilt(ports, planned, stage, signal, progress);
    return files.ok ? ok({ stage: digestJson(planned.prebuilt), fetchMs: inputs.value + files.value }) : files;
  }

  /** Returns the time spent waiting for the network. */
  async function placeInputs(
    { inputs, previewOf }: AnyPlan,
    stage: StageId,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<number>> {
    let fetchMs = 0;
    for (const input of inputs) {
      progress({ step: `input ${input.id}`, text: input.url });
      const startMs = ports.clock.monotonicMs();
      const placed = await ports.inputs.place({ ...input, previewOf }, stage, signal);
      if (!placed.ok) return placed;
      if (placed.value.fetched) fetchMs += ports.clock.monotonicMs() - startMs;
    }
    return ok(fetchMs);
  }

  /** Runs the work in the target's queue, and marks the stage as busy meanwhile. */
  function inStage<T>(
    planned: AnyPlan,
    doing: string,
    work: (stage: StageId) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const stage = stageId(planned.target, planDigest(planned));
    return lanes(planned.target, async () => {
      const done = await collector.busy(stage, () =>
        orDiskRefusal(doing, async () => {
          await usePlannedRoots(ports, planned);
          return work(stage);
        }),
      );
      if (done.ok) return done;
      ports.keptStages?.close(planned.target);
      await ports.keptStages?.makeRoom();
      return done;
    });
  }

  const planAny: Required<ReleasePort>['planAny'] = ({ retained, target, ...order }, signal) =>
    retained === undefined
      ? lanes(target, () => orDiskRefusal(`Planning ${target}`, () => plan({ target, ...order }, signal)))
      : orDiskRefusal(`Checking a release of ${target}`, () =>
          checkRetained(
            ports,
            retained,
            signal,
            (request) => lanes(target, () => source.resolve(request, signal)),
            order,
          ),
        );

  return {
    planAny,

    plan: async (order, signal) => onlyService(await planAny(order, signal)),

    materialize: (planned, signal, progress) =>
      inStage(planned, `Staging ${planned.target}`, (stage) => materialize(planned, stage, signal, progress)),

    seal: (planned, signal, progress) =>
      inStage(planned, `Sealing ${planned.target}`, async (stage) => {
        const staged: SealContext['materialize'] = async (how) => {
          const materialized = await materialize(planned, stage, signal, progress, how);
          return materialized.ok ? ok(lists.take(stage)) : materialized;
        };
        const context = { ...ports, source, collector, materialize: staged };
        const sealed = await seal(context, planned, stage, signal, progress);
        ports.keptStages?.close(planned.target);
        if (!sealed.ok) collector.letGo(planned.target);
        else if (isPackagePlan(planned))
          await ports.packages.store.usedBy(planned.package.digest, sealed.value.release);
        if (sealed.ok && planned.tools !== undefined) await ports.tools.usedBy(sealed.value.release, planned.tools);
        return sealed;
      }),

    head: (binding, signal) =>
      orDiskRefusal(`Reading ${binding.target}`, async () => {
        if (binding.source.image !== undefined && ports.images !== undefined) {
          const image = await (await import('../generated/image.ts')).findImage(ports.images, { binding }, signal);
          return image.ok ? ok(image.value[0]) : image;
        }
        const resolved = await source.resolve(sourceRequest(binding, 'ref-head', null), signal);
        return resolved.ok ? ok(resolved.value.facts.commit) : resolved;
      }),

    declare: (order, signal) =>
      orDiskRefusal(`Reading ${order.target}`, () => declare({ ...ports, source }, order, signal)),

    surveyProject: (order, signal) =>
      lanes(order.target, () => orDiskRefusal(`Reading ${order.target}`, () => projects.survey(order, signal))),

    droppedProtections: (target, signal) =>
      lanes(target, () => orDiskRefusal(`Reading ${target}`, () => projects.droppedProtections(target, signal))),

    provideTools: (...request) => orDiskRefusal('Installing tools', () => ownTools(ports).provideTools(...request)),

    commitReader: queuedReader(commits, lanes),

    installed: (release: Digest): Promise<Outcome<SealedRelease>> =>
      orDiskRefusal('Reading the release', () => ports.releases.verify(release)),

    check: (release, added) => orDiskRefusal('Checking the release', () => ports.releases.check(release, added)),

    async freeCaches() {
      await ports.toolCaches?.clearAll();
      await ports.lastBuilds?.forgetAll();
      await collector.discardIdle();
      await ports.keptStages?.makeRoom();
      for (const target of await ports.stepCache.targets()) {
        const isBuilding = [...collector.busyStages()].some((stage) => targetOf(stage) === target);
        if (!isBuilding) await lanes(target, () => ports.stepCache.clear(target));
      }
    },

    async collect(keep, before) {
      await collector.collect(keep, before, await ports.lastBuilds?.releases());
      await ports.keptStages?.makeRoom();
      await ports.prebuilt.sweep();
      if (collector.busyStages().size === 0) await ports.tools.sweep(() => ports.releases.list());
      await ports.packages.store.sweep();
    },
  };
}
