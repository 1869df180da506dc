import {
  type AnyPlan,
  codeVersionOfPlan,
  FALLBACK_RECIPE,
  type PlannedStep,
  type RunnerGrant,
  registryPinsOf,
} from '@idunn/config';
import { type Digest, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ReleaseProgress } from '../ports/release-port.ts';
import type { ProjectStep, RunReport, SourceHistory } from '../ports/runner-port.ts';
import type { StageId } from '../ports/source-port.ts';
import type { CachedStep, StepLookup } from '../ports/step-cache-port.ts';
import { type ListedTree, NEEDS_WHOLE_TREE } from '../source/listed-tree.ts';
import { stageId } from '../source/stage-paths.ts';
import type { Collector } from './collect.ts';
import { layersRequest } from './image-layers.ts';
import type { ReleaseServicePorts } from './ports.ts';

export interface StepsRun {
  readonly stepsMs: number;
  readonly contacted: Readonly<Record<string, readonly string[]>>;
  /** The steps that did not run, each with the key of the cached result used instead. */
  readonly reused: Readonly<Record<string, Digest>>;
  /** The base images of a Dockerfile. */
  readonly images: readonly string[];
}

export const NO_STEPS: StepsRun = { stepsMs: 0, contacted: {}, reused: {}, images: [] };

interface StepsContext extends ReleaseServicePorts {
  readonly collector: Collector;
  /** Set if the stage holds only a part of the tree. */
  readonly listed?: ListedTree | undefined;
}

/** Runs the steps of a plan in order, until one fails. */
export async function runSteps(
  ports: StepsContext,
  plan: AnyPlan,
  stage: StageId,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<Outcome<StepsRun>> {
  const { listed } = ports;
  if (plan.steps.length > 0) await ports.stages.spoil(stage);
  let stepsMs = 0;
  let hasRun = false;
  /** The runner profile whose user was given the tree and has made every change since. `null` if there is none. */
  let owner: string | null = null;
  const contacted: Record<string, readonly string[]> = {};
  const reused: Record<string, Digest> = {};
  const images: string[] = [];
  try {
    for (const step of plan.steps) {
      const grant = Object.hasOwn(plan.runners, step.profile) ? plan.runners[step.profile] : undefined;
      if (grant === undefined) throw new TypeError(`the plan has no runner ${step.profile}`);
      const say = (text: string): void => progress({ step: step.id, text });
      const runIn = async (where: StageId): Promise<Outcome<RunReport>> => {
        say(step.argv.join(' '));
        // A cached step's result is reused for later commits, so it must not depend on this commit.
        const given = step.cache === undefined ? withCommit(grant, plan.source.commit) : grant;
        const request = { requestId: ports.ids.fresh('step'), stage: where, step, grant: given };
        const files = ports.keptStages?.filesOf(where);
        const { cacheClearedBy, previewOf, tenant } = plan;
        const ofPlan = { cacheClearedBy, previewOf, tenant, serviceUser: plan.launch?.identity?.users[0].uid };
        const ownsTree = owner === step.profile && step.cache === undefined && step.cacheDirectories === undefined;
        const history = step.dockerfile && historyOf(ports, plan, where);
        const ofTree = { changeOwner: files?.changeOwner, ownsTree, history };
        if (grant.kind === 'compose') {
          const project = await projectStep(ports, plan, where);
          return ports.runner.run({ ...request, cacheClearedBy, previewOf, project }, signal, say);
        }
        const layers = step.dockerfile && (await layersRequest(ports.releases, plan));
        const start = () => ports.runner.run({ ...request, ...ofPlan, ...ofTree, ...layers }, signal, say);
        const ran = await (ports.toolCaches?.lend(plan, where, start, step, say) ?? start());
        hasRun = true;
        files?.forgetNewest();
        return ran;
      };
      const { cache } = step;
      const run =
        cache === undefined
          ? await runIn(stage)
          : await reuseOrRun(
              ports,
              { plan, step: { ...step, cache }, grant, stage, listed },
              { runIn, progress, signal },
            );
      if (!run.ok) return grant.kind === 'compose' ? run : refused(withStepOrigin(run.refusal, plan, step));
      owner = cache === undefined && step.dockerfile === undefined ? step.profile : null;
      if ('reused' in run.value) {
        reused[step.id] = run.value.reused;
        continue;
      }
      images.push(...(run.value.images ?? []));
      stepsMs += run.value.durationMs;
      if (run.value.contacted.length > 0) contacted[step.id] = run.value.contacted;
    }
    return ok({ stepsMs, contacted, reused, images });
  } finally {
    if (hasRun) await ports.toolCaches?.trim(plan);
    // A partly staged build needs the cached results until its release is installed, so `seal` evicts them later.
    if (listed === undefined) await ports.stepCache.evict(plan);
  }
}

/** Says where a failed step is written, since the fault may lie in the step and not in the app. */
function withStepOrigin(why: Refusal, { source }: AnyPlan, step: PlannedStep): Refusal {
  if (why.code !== 'step-failed') return why;
  if (source.files !== undefined) {
    return { ...why, remedy: 'Idunn wrote this step. Check the machine for what its output names, and deploy again.' };
  }
  if (step.dockerfile !== undefined) return why;
  const place = source.recipePath === FALLBACK_RECIPE ? 'the recipe that the binding holds' : source.recipePath;
  return { ...why, remedy: `The step’s command is in ${place}. ${why.remedy}` };
}

async function projectStep(ports: StepsContext, plan: AnyPlan, stage: StageId): Promise<ProjectStep> {
  const { target, launch } = plan;
  if (launch === undefined) throw new TypeError('a project without a launch');
  const last = await ports.served(target);
  const served = last && {
    release: last.release,
    pinnedTags: Object.keys(registryPinsOf(last.plan)),
    isSameCode: codeVersionOfPlan(last.plan) === codeVersionOfPlan(plan),
  };
  const state = 'state' in plan && plan.state && { stateRoot: plan.state.root, commit: plan.source.commit };
  return { target, launch, ...state, ...(served && { served }), ...historyOf(ports, plan, stage) };
}

function historyOf(ports: StepsContext, { target, source }: AnyPlan, stage: StageId): SourceHistory {
  return {
    repositories: ['', ...source.gitlinks.map(({ path }) => path)],
    addHistory: async (repositories, signal) =>
      ports.source.addHistory?.(target, source, { stage, repositories }, signal) ?? ok(null),
  };
}

/**
 * Passes the commit to a step in variables, because the tree has no `.git`. `SOURCE_COMMIT` is the name that Coolify
 * and Docker Hub use.
 */
const withCommit = (grant: RunnerGrant, commit: string): RunnerGrant => ({
  ...grant,
  environment: { SOURCE_COMMIT: commit, ...grant.environment, IDUNN_COMMIT: commit },
});

interface Running {
  readonly runIn: (stage: StageId) => Promise<Outcome<RunReport>>;
  readonly progress: ReleaseProgress;
  readonly signal: AbortSignal;
}

/** Even the first build gets its outputs from the cache, so later builds get exactly the same files. */
async function reuseOrRun(
  ports: StepsContext,
  cached: CachedStep,
  running: Running,
): Promise<Outcome<RunReport | { readonly reused: Digest }>> {
  const { id, cache } = cached.step;
  const looked = await ports.stepCache.look(cached);
  if (!looked.ok) return looked;
  const lookup = looked.value;
  if ('bypassed' in lookup) {
    if (cached.listed !== undefined) return NEEDS_WHOLE_TREE;
    running.progress({ step: 'cache', text: `not used for ${id}: ${lookup.bypassed}` });
    return running.runIn(cached.stage);
  }
  const found = await lookup.restore();
  if (!found.ok) return found;
  if (found.value === 'restored') {
    running.progress({
      step: id,
      text: `${MARKS.reused}${cache.outputs.join(', ')}${MARKS.fromCache}no input has changed`,
    });
    return ok({ reused: lookup.key });
  }
  if (found.value === 'damaged')
    running.progress({ step: 'cache', text: `the result of ${id} is damaged; it runs again` });
  const apart = stageId(cached.plan.target, lookup.key);
  const run = await ports.collector.busy(apart, () => runApart(ports, cached, lookup, apart, running));
  if (!run.ok) return run;
  const restored = await lookup.restore();
  if (!restored.ok) return restored;
  if (restored.value === 'restored') return run;
  return refused(refusal('stage-mismatch', `The outputs of step ${id} changed after it had ended.`));
}

/** Runs the step in a stage with only its inputs, so it cannot depend on a file that the key does not cover. */
async function runApart(
  { stages, inputs, collector }: StepsContext,
  { plan, step }: CachedStep,
  lookup: StepLookup,
  apart: StageId,
  { runIn, progress, signal }: Running,
): Promise<Outcome<RunReport>> {
  await collector.endLeftBehind(plan.target, apart);
  await stages.begin(plan.target, apart, collector.busyStages());
  const prepared = await lookup.prepare(apart);
  if (!prepared.ok) return prepared;
  for (const input of plan.inputs) {
    const placed = await inputs.place({ ...input, previewOf: plan.previewOf }, apart, signal);
    if (!placed.ok) return placed;
  }
  const run = await runIn(apart);
  if (!run.ok) {
    if (run.refusal.code !== 'step-failed') return run;
    const saw = `The step is cached, so of the source it sees only cache.inputs: ${step.cache.inputs.join(', ')}.`;
    return refused({ ...run.refusal, remedy: `${run.refusal.remedy} ${saw}` });
  }
  const bytes = await lookup.keep(apart);
  if (!bytes.ok) return bytes;
  if (bytes.value > step.cache.limitBytes) {
    const text = `the result of ${step.id} is not kept: its ${bytes.value} bytes exceed retention.cache_bytes`;
    progress({ step: 'cache', text });
  }
  await stages.discard(apart);
  return run;
}
