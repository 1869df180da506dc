// `idunn env` with `--shared`: the variables that several services share.
import { type Answer, answered, type ChangeSharedVariablesRequest, type SharedVariables } from '@idunn/client';
import { type CommonOptions, type Context, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT, exitOfRefusal } from '../exit.ts';
import { printLines } from '../render/print.ts';
import { inFleet, why } from '../secrets/secret.ts';
import { type Assignments, saveAndDeploy, secrecyOf, typedText, type VariableOptions } from './env.ts';
import { renderSharedChanges, renderSharedVariables, renderStopped } from './render-shared.ts';

type SharedOptions = VariableOptions & { readonly rotate?: true };

export const listSharedVariables = (environment: Environment, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.sharedVariables(), (list) => renderSharedVariables(list, context.style)),
  );

/** The daemon saves the values for every service that uses them. This command then deploys those, one by one. */
export const changeSharedVariables = (
  environment: Environment,
  assignments: Assignments,
  options: SharedOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const deploys = options.restart !== false;
    const request = await requestOf(context, assignments, options);
    const saved = request.ok ? await context.client.changeSharedVariables(request.value) : request;
    const shown = await show(context, Promise.resolve(saved), (changes) => renderSharedChanges(changes, deploys));
    if (!saved.ok) return shown;

    const deployed = deploys ? await deployEach(context, saved.value, options) : EXIT.done;
    const failure = saved.value.variables.flatMap(({ services }) => services).find(({ refusal }) => refusal)?.refusal;
    return deployed === EXIT.done && failure !== undefined ? exitOfRefusal(failure) : deployed;
  });

async function requestOf(
  { environment, client }: Context,
  assignments: Assignments,
  options: SharedOptions,
): Promise<Answer<ChangeSharedVariablesRequest>> {
  const { secret, rotate = false, previous } = options;
  if (previous) return answered({ variables: [], previous: assignments.map(({ name }) => name), ...why(options) });
  const variables: ChangeSharedVariablesRequest['variables'] = [];
  for (const { name, value } of assignments) {
    // Check first, so that the user does not type a value for an unreachable daemon.
    const reached = value === undefined ? await client.version() : null;
    if (reached?.ok === false) return reached;
    const given = value === undefined ? await typedText(environment, name) : answered(value);
    if (!given.ok) return given;
    variables.push({ name, value: given.value });
  }
  return answered({ variables, ...secrecyOf(assignments, secret), rotate, ...why(options) });
}

/** Stops at the first deployment that fails, so that a wrong value does not reach every service. */
async function deployEach(context: Context, { variables }: SharedVariables, options: SharedOptions): Promise<number> {
  const uses = variables.flatMap(({ name, services }) =>
    services.flatMap(({ target, variable, state }) =>
      state === 'pending' ? { target, name: variable, value: name } : [],
    ),
  );
  const byTarget = [...Map.groupBy(uses, ({ target }) => target)];
  const { previous: _previous, secret: _secret, ...common } = options;
  let result: number = EXIT.done;
  for (const [at, [target, own]] of byTarget.entries()) {
    const code = await saveAndDeploy(context, target, own, { ...common, fromShared: true, isSaved: true });
    if (code === EXIT.going) result = code;
    if (code === EXIT.done || code === EXIT.going) continue;
    const waiting = byTarget.slice(at + 1).map(([name]) => name);
    if (!context.json) printLines(context.environment.err, renderStopped(target, waiting, variables));
    return code;
  }
  return result;
}
