// Compiles a recipe, a binding and the facts about a machine into a plan.

import { type Digest, digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { givenVariables } from '../binding/environment.ts';
import { isClusterBinding } from '../binding/in-cluster.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { type ConfigFault, refusedFaults } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { PackageContract } from '../model/package.ts';
import type { SecretGrant } from '../model/plan.ts';
import {
  type ArtifactSpec,
  type Plan,
  type PlannedStep,
  type RehearsalContract,
  type RolloutContract,
  type Steward,
} from '../model/plan.ts';
import type { ProjectOutline } from '../model/project-outline.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import type { SourceFacts } from '../model/source-facts.ts';
import { asProjectPlan } from '../project/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import { rootFolders } from '../roots/folders.ts';
import { asServerPlan, checkServerUse } from '../servers/plan.ts';
import { checkAdmission } from './admit.ts';
import { checkCapacity } from './check-capacity.ts';
import { checkEnd } from './check-holding.ts';
import { checkHost } from './check-host.ts';
import { checkRehearsal } from './check-rehearsal.ts';
import { checkBindingForCluster, checkRecipeForCluster } from './cluster.ts';
import { checkCompanions } from './companions.ts';
import { checkComponent } from './component.ts';
import { compileDeadlines } from './deadlines.ts';
import { checkRelations } from './declaration.ts';
import { checkDockerfile, withDockerfile } from './dockerfile.ts';
import { checkErrorPages, compileErrorPages, errorPageArtifacts } from './error-pages.ts';
import { type GraphInputs, withGraph } from './graph.ts';
import { compileHealth } from './health.ts';
import type { HostFacts } from './host-facts.ts';
import { checkIsolation, checkSourceSecrets, withIsolation } from './isolation.ts';
import { compileLaunch, INTERPRETER_ARTIFACT } from './launch.ts';
import { withPodEndpoint } from './managers/kubernetes.ts';
import { checkManager, compileManager, isManaged } from './managers/managers.ts';
import { withoutDeclinedStore } from './own-database.ts';
import { checkPreviewImage, confinedForPreview } from './preview-build.ts';
import { compileRegion } from './region.ts';
import { withReplicas } from './replicas.ts';
import { compileRoute } from './route.ts';
import { compileRunners } from './runners.ts';
import { plannedSecrets, withCommandSecrets } from './secrets.ts';
import { checkServerSecret, checkServerStore } from './server-store.ts';
import { checkSharedWriters } from './shared-writers.ts';
import { checkCarry, checkKind, compileSite } from './site.ts';
import { compileState } from './state.ts';
import { checkTransition, compileTransition } from './transition.ts';
import { checkWritableHere } from './writable.ts';

export interface PlanInputs extends Pick<GraphInputs, 'providers'> {
  readonly fleet: Fleet;
  readonly machine: string;
  readonly binding: BindingDocument;
  readonly recipe: RecipeDocument;
  readonly facts: SourceFacts;
  readonly hostFacts: HostFacts;
  readonly package?: PackageContract | undefined;
  /** What Compose read, for a binding with `[compose]`. */
  readonly project?: ProjectOutline | undefined;
  /** The binding as it was before a trial added its grants. It has already been checked against the machine. */
  readonly beforeTrial?: BindingDocument | undefined;
}

/** Compiles the plan of a service. A static release is refused. */
export function compilePlan(inputs: PlanInputs): Outcome<Plan> {
  const compiled = compileAnyPlan(inputs);
  return compiled.ok ? servicePlan(compiled.value) : compiled;
}

/** Narrows a plan to a service, for operations that need a process or its state. */
export const servicePlan = (plan: AnyPlan): Outcome<Plan> =>
  isStaticPlan(plan)
    ? refused(refusal('not-a-service', `${plan.target} is a static release: it has no process and no state.`))
    : ok(plan);

/** Compiles a frozen plan. A refusal lists every fault in the recipe and in the binding. */
export function compileAnyPlan(rawInputs: PlanInputs): Outcome<AnyPlan> {
  const inputs = { ...rawInputs, ...withoutDeclinedStore(rawInputs) };
  const { fleet, machine, binding: bound, facts } = inputs;
  // A manager creates the control groups, even if the daemon could not.
  const hostFacts = isManaged(bound.binding) ? { ...inputs.hostFacts, endsProvable: true } : inputs.hostFacts;
  const isBuiltHere = bound.binding.prebuilt === undefined && inputs.package === undefined;
  const recipeDocument = withoutWorkers(
    isBuiltHere ? inputs.recipe : withoutBuild(inputs.recipe, bound.binding),
    bound.binding,
  );
  if (facts.recipeDigest !== recipeDocument.digest)
    throw new TypeError('the recipe is not the one that the source facts name');

  const inCluster = isClusterBinding(bound.binding);
  const mismatchFaults = inCluster
    ? [...checkBindingForCluster(bound), ...checkRecipeForCluster(recipeDocument, machine)]
    : checkKind(recipeDocument, bound);
  if (mismatchFaults.length > 0) return refusedFaults(mismatchFaults);

  const faults: readonly ConfigFault[] = [
    ...(inputs.beforeTrial ? [] : checkHost(fleet, bound, machine, hostFacts)),
    ...checkAdmission(recipeDocument, bound),
    ...(isBuiltHere ? checkDockerfile(recipeDocument, bound) : []),
    ...checkPreviewImage(recipeDocument, bound),
    ...checkCarry(recipeDocument, bound),
    ...(inCluster ? [] : checkCapacity(recipeDocument, bound, hostFacts)),
    ...checkCompanions(recipeDocument, bound, hostFacts),
    ...checkRelations(recipeDocument, bound),
    ...checkIsolation(fleet, { binding: bound, recipe: recipeDocument }),
    ...checkServerUse(bound, hostFacts),
    ...checkErrorPages(recipeDocument, bound),
    ...checkServerStore(recipeDocument, bound),
    ...checkSharedWriters(recipeDocument, bound),
    ...checkTransition(recipeDocument, bound, hostFacts),
    ...checkWritableHere(recipeDocument, bound, hostFacts),
    ...checkManager({ fleet, bound, asked: recipeDocument, host: hostFacts }),
  ];
  if (faults.length > 0) return refusedFaults(faults);

  const { recipe } = recipeDocument;
  const { binding } = bound;
  const common = compileCommon(inputs, recipe);
  const { runners } = common;
  const stepSecretFaults = checkSourceSecrets(bound, plannedSecrets({ runners }));
  if (stepSecretFaults.length > 0) return refusedFaults(stepSecretFaults);

  if (recipe.static_release !== undefined) {
    const site = compileSite(fleet, recipe.static_release, binding);
    const unasked = unaskedIn(recipe, binding, withCommandSecrets(plannedSecrets({ runners })));
    return ok({ schema: 'idunn.static-plan/v1', ...common, site, ...compileRegion(binding), ...unasked });
  }

  // Parsing refuses a recipe without health (F23).
  if (recipe.health === undefined) throw new TypeError('an unchecked recipe');
  const managed = compileManager({ fleet, bound, asked: recipeDocument, host: hostFacts });
  const unisolated = withPodEndpoint({ ...compileLaunch(fleet, recipe, binding, hostFacts), ...managed });
  const launch = withIsolation(unisolated, binding);
  const health = compileHealth(recipe.health, launch, binding);
  const state = compileState(recipe, binding);
  const rollout = compileRollout(binding);

  const exposedSecretNames = plannedSecrets({ launch, runners }).map(({ name }) => name);
  const loginFaults = [
    ...checkServerSecret(inputs.beforeTrial ?? bound, exposedSecretNames),
    ...checkSourceSecrets(bound, launch.secrets),
  ];
  const safetyFaults = [...checkEnd(bound, { launch, rollout, state }, hostFacts), ...loginFaults];
  if (safetyFaults.length > 0) return refusedFaults(safetyFaults);

  const rehearsal = state !== null && health.kind !== 'idunn' ? compileRehearsal(binding) : null;
  const rehearsalFaults =
    rehearsal === null || binding.source.server ? [] : checkRehearsal(bound, launch, state, hostFacts);
  if (rehearsalFaults.length > 0) return refusedFaults(rehearsalFaults);

  const plan: Plan = {
    schema: 'idunn.plan/v1',
    ...common,
    launch,
    health,
    continuity: compileContinuity(binding),
    state,
    ...compileTransition(recipe, binding, hostFacts),
    rehearsal,
    capabilities: recipe.capability,
    ...compileContracts(recipe),
    ...compileErrorPages(recipe),
    rollout,
    ...compileRegion(binding),
    ...unaskedIn(recipe, binding, withCommandSecrets(plannedSecrets({ launch, runners, state }))),
  };

  const componentFaults = checkComponent(plan, bound);
  if (componentFaults.length > 0) return refusedFaults(componentFaults);
  const replicated = withReplicas(bound, asProjectPlan(asServerPlan(plan, binding), bound, inputs.project));
  return replicated.ok ? withGraph(replicated.value, inputs) : replicated;
}

function compileContinuity({ continuity }: Binding): Plan['continuity'] {
  const { failed_after_ms, immediate_restarts, backoff_ms, max_backoff_ms } = continuity;
  return {
    failedAfterMs: failed_after_ms ?? null,
    ...(immediate_restarts !== undefined && { immediateRestarts: immediate_restarts }),
    ...(backoff_ms !== undefined && { backoffMs: backoff_ms }),
    ...(max_backoff_ms !== undefined && { maxBackoffMs: max_backoff_ms }),
  };
}

/** The fields that service plans and static release plans share. */
function compileCommon({ fleet, machine, binding: bound, facts, hostFacts, ...more }: PlanInputs, recipe: Recipe) {
  const { binding } = bound;
  const { prebuilt } = binding;
  if (hostFacts.signer.kind !== 'seen') throw new TypeError('an unchecked signer');
  const build = {
    runners: compileRunners(recipe, binding),
    steps: recipe.step.map((step) => compileStep(step, binding)),
    artifacts: [...recipe.artifact, ...sealedInterpreter(recipe, binding), ...errorPageArtifacts(recipe)],
  };
  const built = withDockerfile(build, recipe, binding, prebuilt === undefined && more.package === undefined);
  const previewRunners = () =>
    Object.entries(built.runners).map(([name, runner]) => [name, confinedForPreview(runner, binding)] as const);
  return {
    fleet: fleet.id,
    machine,
    target: binding.target,
    source: facts,
    bindingDigest: bound.digest,
    inputs: recipe.external_input.map(({ id, url, sha256, max_bytes }) => ({ id, url, sha256, maxBytes: max_bytes })),
    ...built,
    ...(binding.staging_of !== undefined && { stagingOf: binding.staging_of }),
    ...(binding.preview_of !== undefined && {
      previewOf: binding.preview_of,
      runners: Object.fromEntries(previewRunners()),
    }),
    steward: compileSteward(binding),
    ...(binding.tenant === undefined ? {} : { tenant: binding.tenant }),
    ...(Object.keys(binding.roots).length > 0 && { roots: rootFolders(fleet.id, binding) }),
    route: compileRoute(bound, recipe.service?.protocol),
    deadlines: compileDeadlines(bound, facts),
    drainMs: binding.rollout.drain_ms,
    retainReleases: binding.retention.releases,
    signer: hostFacts.signer.value,
    ...(prebuilt === undefined ? {} : { prebuilt: { maxBytes: prebuilt.max_bytes, artifacts: [] } }),
    ...(more.package === undefined ? {} : { package: more.package }),
  };
}

/** Drops the requirements that only the steps have, for a binding under which no step runs. */
function withoutBuild(recipeDocument: RecipeDocument, binding: Binding): RecipeDocument {
  const { recipe } = recipeDocument;
  const sealed = sealedInterpreter(recipe, binding).map(({ path }) => path);
  const inputs = recipe.external_input.filter(({ id }) => sealed.includes(id));
  return { ...recipeDocument, recipe: { ...recipe, runner: {}, step: [], external_input: inputs } };
}

function withoutWorkers(recipeDocument: RecipeDocument, { workload }: Binding): RecipeDocument {
  if (workload.workers !== false) return recipeDocument;
  const { service: declaredService } = recipeDocument.recipe;
  // Drop SOLID_QUEUE_IN_PUMA, because with any value of it Rails runs its jobs inside the web server.
  const required = declaredService?.required_environment.filter((name) => name !== 'SOLID_QUEUE_IN_PUMA') ?? [];
  const service = declaredService && { ...declaredService, required_environment: required };
  return { ...recipeDocument, recipe: { ...recipeDocument.recipe, service, process: undefined, job: undefined } };
}

/**
 * Lists what the binding grants but the recipe does not request. The program gets none of it, because a name needs both
 * a value in the binding and a request in the recipe.
 */
function unaskedIn(
  { service, process: companions = [] }: Recipe,
  binding: Binding,
  used: readonly SecretGrant[],
): Pick<Plan, 'unasked'> {
  const { environment, secret, process = {} } = binding;
  const requestedNames = new Set([
    ...givenVariables(service?.required_environment ?? [], binding).map((name) => `environment.${name}`),
    ...used.map(({ name }) => `secret.${name}`),
    ...companions.map(({ id }) => `process.${id}`),
  ]);
  const grantedNames = [
    ...Object.keys(process).map((name) => `process.${name}`),
    ...Object.keys(environment).map((name) => `environment.${name}`),
    ...Object.keys(secret).map((name) => `secret.${name}`),
  ];
  const unasked = grantedNames.filter((name) => !requestedNames.has(name)).toSorted();
  return unasked.length === 0 ? {} : { unasked };
}

/** The plan's content address. */
export const planDigest = (plan: AnyPlan): Digest => digestJson(plan);

function sealedInterpreter(recipe: Recipe, binding: Binding): ArtifactSpec[] {
  const name = recipe.service?.interpreter;
  const input = name === undefined ? undefined : binding.interpreter[name]?.input;
  return input === undefined ? [] : [{ id: INTERPRETER_ARTIFACT, path: input, kind: 'file', from: 'input' }];
}

const CACHE_BYTES = 2 * 1_024 ** 3;

function compileStep(step: Recipe['step'][number], { retention }: Binding): PlannedStep {
  const { cache_bytes: limitBytes = CACHE_BYTES } = retention;
  const [program = '', ...words] = step.argv;
  return {
    id: step.id,
    stage: step.stage,
    profile: step.profile,
    argv: [program, ...words],
    cwd: step.cwd,
    timeoutMs: step.timeout_ms,
    outputLimitBytes: step.output_limit_bytes,
    ...(step.cache === undefined || limitBytes === 0 ? {} : { cache: { ...step.cache, limitBytes } }),
    ...(step.cache_directories && { cacheDirectories: step.cache_directories }),
  };
}

const compileContracts = ({ contract = [] }: Recipe): Pick<Plan, 'contracts'> =>
  contract.length === 0
    ? {}
    : { contracts: contract.map(({ kind, id = kind, artifact, path = '' }) => ({ id, kind, artifact, path })) };

const compileSteward = ({ steward }: Binding): Steward | null =>
  steward === undefined ? null : { user: steward.user, store: steward.store };

function compileRehearsal({ rehearsal, preview_of: production }: Binding): RehearsalContract {
  const { timeout_ms: timeoutMs, copy_limit_bytes: copyLimitBytes, network } = rehearsal;
  return { timeoutMs, copyLimitBytes, ...(network === true && production === undefined && { network }) };
}

function compileRollout({ rollout: { strategy, reason } }: Binding): RolloutContract {
  if (strategy === 'candidate-then-promote') return { strategy };
  if (reason === undefined) throw new TypeError('an unchecked binding');
  return { strategy, reason };
}
