// Compiles a recipe, a binding and the facts about a machine into a plan.

import { type Digest, digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isClusterBinding } from '../binding/in-cluster.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { type ConfigFault, refusedFaults } from '../document/fault.ts';
import type { PackageContract } from '../model/package.ts';
import type { ArtifactSpec, Plan, PlannedStep, RunnerGrant, SecretGrant } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import { asServerPlan, checkServerUse } from '../servers/plan.ts';
import { checkAdmission } from './admit.ts';
import { sandboxedIfAuto } from './auto-runner.ts';
import { type BoundInputs, compileBound, compileBoundService, compileRehearsal, unaskedIn } from './bound.ts';
import { checkCapacity } from './check-capacity.ts';
import { checkEnd } from './check-holding.ts';
import { checkHost } from './check-host.ts';
import { checkRehearsal } from './check-rehearsal.ts';
import { checkBindingForCluster, checkRecipeForCluster } from './cluster.ts';
import { checkCompanions } from './companions.ts';
import { checkComponent } from './component.ts';
import { checkRelations } from './declaration.ts';
import { checkDockerfile, withDockerfile } from './dockerfile.ts';
import { checkErrorPages, compileErrorPages, errorPageArtifacts } from './error-pages.ts';
import { type GraphInputs, withGraph } from './graph.ts';
import { compileHealth, withCheck } from './health.ts';
import { checkIsolation, checkSourceSecrets, withIsolation } from './isolation.ts';
import { compileLaunch, INTERPRETER_ARTIFACT } from './launch.ts';
import { compileCapabilities } from './linux-capabilities.ts';
import { withPodEndpoint } from './managers/kubernetes.ts';
import { checkManager, compileManager, isManaged } from './managers/managers.ts';
import { withoutDeclinedStore } from './own-database.ts';
import { checkPreviewImage, confinedForPreview } from './preview-build.ts';
import { withReplicas } from './replicas.ts';
import { compileRunners } from './runners.ts';
import { plannedSecrets, withCommandSecrets } from './secrets.ts';
import { checkServerSecret, checkServerStore } from './server-store.ts';
import { checkSharedWriters } from './shared-writers.ts';
import { checkCarry, checkKind, compileSite } from './site.ts';
import { compileState } from './state.ts';
import { checkTransition, compileTransition } from './transition.ts';
import { checkWritableHere } from './writable.ts';

export interface PlanInputs extends BoundInputs, Pick<GraphInputs, 'providers'> {
  readonly recipe: RecipeDocument;
  readonly package?: PackageContract | undefined;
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
    ...checkRelations({ recipe: recipeDocument, binding: bound }),
    ...checkIsolation(fleet, { binding: bound, recipe: recipeDocument }),
    ...checkServerUse(bound, hostFacts),
    ...checkErrorPages(recipeDocument, bound),
    ...checkServerStore(recipeDocument, bound),
    ...checkSharedWriters(bound, recipeDocument.recipe),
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
    const unasked = unaskedBy(recipe, binding, plannedSecrets({ runners }));
    return ok({ schema: 'idunn.static-plan/v1', ...common, site, ...unasked });
  }

  // Parsing refuses a recipe without health (F23).
  if (recipe.health === undefined) throw new TypeError('an unchecked recipe');
  const managed = compileManager({ fleet, bound, asked: recipeDocument, host: hostFacts });
  const plain = compileLaunch(fleet, recipe, binding, hostFacts);
  const unisolated = withPodEndpoint({ ...plain, ...compileCapabilities(binding), ...managed });
  const launch = withCheck(withIsolation(unisolated, binding), recipe, binding);
  const health = compileHealth(recipe.health, launch, binding);
  const state = compileState(recipe, binding);
  const { continuity, rollout } = compileBoundService(binding);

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
    continuity,
    state,
    ...compileTransition(recipe, binding, hostFacts),
    rehearsal,
    capabilities: recipe.capability,
    ...compileContracts(recipe),
    ...compileErrorPages(recipe),
    rollout,
    ...unaskedBy(recipe, binding, plannedSecrets({ launch, runners, state })),
  };

  const componentFaults = checkComponent(plan, bound);
  if (componentFaults.length > 0) return refusedFaults(componentFaults);
  const replicated = withReplicas(bound, asServerPlan(plan, binding));
  return replicated.ok ? withGraph(replicated.value, inputs) : replicated;
}

/** The fields that service plans and static release plans share. */
function compileCommon(inputs: PlanInputs, recipe: Recipe) {
  const { binding } = inputs.binding;
  const { prebuilt } = binding;
  const build = {
    runners: compileRunners(recipe, binding),
    steps: recipe.step.map((step) => compileStep(step, binding)),
    artifacts: [...recipe.artifact, ...sealedInterpreter(recipe, binding), ...errorPageArtifacts(recipe)],
  };
  const built = withDockerfile(build, recipe, binding, prebuilt === undefined && inputs.package === undefined);
  const confine = (name: string, runner: RunnerGrant): RunnerGrant =>
    binding.preview_of === undefined ? sandboxedIfAuto(name, runner, inputs) : confinedForPreview(runner, binding);
  return {
    ...compileBound(inputs, recipe.service?.protocol),
    inputs: recipe.external_input.map(({ id, url, sha256, max_bytes }) => ({ id, url, sha256, maxBytes: max_bytes })),
    ...built,
    runners: Object.fromEntries(Object.entries(built.runners).map(([name, runner]) => [name, confine(name, runner)])),
    ...(prebuilt === undefined ? {} : { prebuilt: { maxBytes: prebuilt.max_bytes, artifacts: [] } }),
    ...(inputs.package === undefined ? {} : { package: inputs.package }),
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

const unaskedBy = ({ service, process = [] }: Recipe, binding: Binding, used: readonly SecretGrant[]) =>
  unaskedIn(
    {
      variables: service?.required_environment ?? [],
      processes: process.map(({ id }) => id),
      secrets: withCommandSecrets(used),
    },
    binding,
  );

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
