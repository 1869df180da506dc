import {
  type AnyPlan,
  type BindingDocument,
  compileAnyPlan,
  hostQuestions,
  type PinnedTool,
  type PlanInputs,
  whyOtherMajor,
} from '@idunn/config';
import { digestJson, type Outcome, ok, refused, seen } from '@idunn/kernel';
import type { PlanOrder } from '../ports/release-port.ts';
import { networkOf, toolsAsked, withAssumedTools, withToolPrograms, withTools } from '../tools/grants.ts';
import type { PlannedMachine } from './place.ts';
import type { ReleaseServicePorts } from './ports.ts';

/**
 * Returns the plan's inputs as if the tools were installed. A plan compiled from them shows every fault, but must not
 * be deployed.
 */
export function assumingTools(inputs: PlanInputs): PlanInputs {
  if (toolsAsked(inputs.recipe.recipe, inputs.binding.binding).length === 0) return inputs;
  const binding = withAssumedTools(inputs.recipe.recipe, inputs.binding);
  const paths = hostQuestions(inputs.fleet, binding).interpreters;
  const forEachPath = <T>(value: T) => Object.fromEntries(paths.map((path) => [path, seen(value)]));
  const { interpreters, programs } = inputs.hostFacts;
  const assumed = {
    interpreters: { ...forEachPath(digestJson(null)), ...interpreters },
    programs: { ...forEachPath('executable' as const), ...programs },
  };
  return { ...inputs, binding, hostFacts: { ...inputs.hostFacts, ...assumed } };
}

/**
 * Compiles a plan, and installs its tools only if the plan has no fault (F1). The installation cannot wait for the
 * build, because the plan contains the interpreter's digest, which depends on where the interpreter is installed.
 */
export async function compileWithTools(
  ports: ReleaseServicePorts,
  machine: PlannedMachine,
  inputs: PlanInputs,
  { target, choices, progress = () => {}, onInstall }: PlanOrder,
  signal: AbortSignal,
): Promise<Outcome<AnyPlan>> {
  const checked = compileAnyPlan(assumingTools(inputs));
  const asked = toolsAsked(inputs.recipe.recipe, inputs.binding.binding);
  if (!checked.ok || asked.length === 0) return checked;

  const last = (await ports.served(target))?.plan;
  const staged = choices?.promoted && (await ports.served(choices.promoted.from))?.plan.tools;
  const known = [...(last?.tools ?? []), ...(staged ?? []), ...(await toolsOfProduction(ports, inputs))];
  const [pins, network] = [choices?.updateTools ? 'newest' : 'kept', networkOf(inputs.binding.binding)] as const;
  const provided = await machine.provideTools({ target, asked, known, pins, network, progress, onInstall }, signal);
  if (!provided.ok) return provided;
  const { tools, hasCompiler } = provided.value;
  const incompatible = whyOtherMajor(inputs.binding.binding, last ?? {}, tools);
  if (incompatible !== null) return refused(incompatible);

  const binding = withToolPrograms(inputs.binding, tools);
  const { interpreters, programs, ungranted } = await machine.host.look(hostQuestions(inputs.fleet, binding));
  if (ungranted !== undefined) return refused(ungranted);
  const compiled = compileAnyPlan({ ...inputs, binding, hostFacts: { ...inputs.hostFacts, interpreters, programs } });
  return compiled.ok ? ok(withTools(compiled.value, tools, hasCompiler)) : compiled;
}

/**
 * The tool versions that production has pinned. A preview or a staging starts with these, so that it tests the same
 * versions and waits for no registry.
 */
export async function toolsOfProduction(
  ports: Pick<ReleaseServicePorts, 'served'>,
  { fleet, binding }: Pick<PlanInputs, 'fleet' | 'binding'>,
): Promise<PinnedTool[]> {
  const app = binding.binding.preview_of ?? binding.binding.staging_of;
  if (app === undefined) return [];
  const targets = [app, ...(fleet.parts?.get(app) ?? []).map(({ target }) => target)];
  const served = await Promise.all(targets.map((target) => ports.served(target)));
  return served.flatMap((one) => one?.plan.tools ?? []);
}

/** Returns the binding with the tools of a retained plan. A missing tool is installed again from its pinned digests. */
export async function withRetainedTools(
  machine: PlannedMachine,
  { target, tools = [] }: AnyPlan,
  bound: BindingDocument,
  signal: AbortSignal,
  { progress = () => {}, onInstall }: Pick<PlanOrder, 'progress' | 'onInstall'>,
): Promise<Outcome<BindingDocument>> {
  const known = tools.filter(({ name }) => bound.binding.tools?.includes(name));
  if (known.length === 0) return ok(bound);
  const asked = known.map((tool) => [tool.name, tool.asked] as const);
  const order = {
    target,
    asked,
    known,
    pins: 'exact',
    network: networkOf(bound.binding),
    progress,
    onInstall,
  } as const;
  const provided = await machine.provideTools(order, signal);
  return provided.ok ? ok(withToolPrograms(bound, provided.value.tools)) : provided;
}
