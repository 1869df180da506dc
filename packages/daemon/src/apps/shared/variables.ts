// The variables that several services share. Each service has its own copy, and a change here saves it for each.

import type { Requester } from '@idunn/authority';
import type { ChangeSharedVariablesRequest, RefusalAnswer, SharedVariables } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import type { KnowsTarget } from '../../access/api/serve.ts';
import type { DaemonContext } from '../../core/context.ts';
import { storedValue } from '../project-binding/stored-value.ts';
import { previousVariables } from '../variables/previous.ts';
import { boundTo, settingOf } from '../variables/settings.ts';
import { readSharedVariables, removeShared, type SharedValue, storeShared, withSecrecy } from './store.ts';

export interface SharedVariableDeps extends Pick<ApiParts, 'variables'> {
  readonly context: DaemonContext;
  readonly knowsAtHome: KnowsTarget;
}

type Listed = SharedVariables['variables'][number];
type Value = SharedValue<'variable'>;

interface Use {
  readonly binding: Binding;
  readonly variable: string;
}

const usesOf = ({ fleet }: DaemonContext, name: string): Use[] =>
  [...fleet.last.fleet.bindings.values()].flatMap(({ binding }) =>
    Object.entries(binding.shared_variables ?? {}).flatMap(([variable, shared]) =>
      shared === name ? { binding, variable } : [],
    ),
  );

function answerOf({ fleet }: DaemonContext, variables: Listed[]): Outcome<SharedVariables> {
  const unreadable = fleet.last.targets.filter((target) => !fleet.last.fleet.bindings.has(target));
  return ok({ schema: 'idunn.shared-variables/v1', variables, unreadable });
}

async function stateOf(
  deps: SharedVariableDeps,
  { binding, variable }: Use,
  { value, isSecret }: Value,
): Promise<Listed['services'][number]['state']> {
  if (!(await deps.knowsAtHome(binding.target)).ok) return 'elsewhere';
  const setting = settingOf(boundTo(binding, variable));
  const isStored = setting?.kind === 'secret';
  const saved = isStored ? (await storedValue(deps.context, binding, setting.value))?.toString() : setting?.value;
  if (saved !== value || (isSecret && !isStored)) return 'differs';
  const listed = await deps.variables.list(binding.target);
  const state = listed.ok && listed.value.variables.find(({ name }) => name === variable)?.state;
  return state === 'deployed' ? state : 'pending';
}

async function describe(
  deps: SharedVariableDeps,
  name: string,
  shared: Value,
  refusals?: ReadonlyMap<string, RefusalAnswer>,
): Promise<Listed> {
  const services: Listed['services'] = [];
  for (const use of usesOf(deps.context, name)) {
    const [{ target }, state] = [use.binding, await stateOf(deps, use, shared)];
    const why = refusals?.get(target);
    services.push({ target, variable: use.variable, state, ...(why && { refusal: why }) });
  }
  return { name, value: shared.isSecret ? null : shared.value, services };
}

export async function listSharedVariables(deps: SharedVariableDeps): Promise<Outcome<SharedVariables>> {
  await deps.context.fleet.read();
  const stored = await readSharedVariables(deps.context.secrets);
  if (!stored.ok) return stored;
  const variables: Listed[] = [];
  for (const [name, shared] of stored.value) variables.push(await describe(deps, name, shared));
  return answerOf(deps.context, variables);
}

export async function changeSharedVariables(
  deps: SharedVariableDeps,
  request: ChangeSharedVariablesRequest,
  by: Requester,
): Promise<Outcome<SharedVariables>> {
  const { context } = deps;
  await context.fleet.read();
  const before = await readSharedVariables(context.secrets);
  if (!before.ok) return before;
  const removed = request.variables.flatMap(({ name, value }) => (value === null ? name : []));
  const obstacle = removed.map((name) => whyNotRemoved(context, name, before.value)).find((why) => why !== null);
  if (obstacle !== undefined) return obstacle;
  const values = await valuesOf(context, request, before.value);
  if (!values.ok) return values;

  // The shared values are stored first. After a crash, the list then shows which services lack them.
  const stored = await storeShared(context.secrets, 'variable', values.value, by);
  if (!stored.ok) return stored;
  const refusals = await saveCopies(deps, [...values.value.keys()], request.rotate === true, by);

  const variables: Listed[] = [];
  for (const [at, [name, shared]] of [...values.value].entries())
    variables.push({
      ...(await describe(deps, name, shared, refusals)),
      change: stored.value[at]?.change ?? 'changed',
    });
  for (const name of removed) {
    const gone = await removeShared(context.secrets, 'variable', name, by);
    if (!gone.ok) return gone;
    variables.push({ name, value: null, change: 'removed', services: [] });
  }
  return answerOf(context, variables);
}

function whyNotRemoved(context: DaemonContext, name: string, stored: ReadonlyMap<string, Value>) {
  if (!stored.has(name)) return refused(refusal('shared-not-set', `There is no shared variable ${name}.`));
  const uses = usesOf(context, name);
  if (uses.length === 0) return null;
  const users = [...new Set(uses.map(({ binding }) => binding.target))];
  const commands = uses.map(({ binding, variable }) => `idunn env unset ${binding.target} ${variable}`);
  const remedy = `First take it from each service: ${commands.join(' && ')}`;
  return refused(refusal('shared-in-use', `The shared variable ${name} is used by ${users.join(', ')}.`, { remedy }));
}

async function valuesOf(
  context: DaemonContext,
  { variables, previous = [], secret = false, public: readable = [] }: ChangeSharedVariablesRequest,
  stored: ReadonlyMap<string, Value>,
): Promise<Outcome<ReadonlyMap<string, Value>>> {
  const values = new Map<string, Value>();
  for (const { name, value } of variables) {
    if (value === null) continue;
    // A secret stays one. Its new value must not end up in the bindings, and so in plans.
    const isSecret = secret || stored.get(name)?.isSecret === true;
    if (isSecret && value === '')
      return refused(refusal('secret-input-invalid', `${name} is a secret, which cannot be empty.`));
    const isPublic = !isSecret && (readable.includes(name) || stored.get(name)?.isPublic === true);
    values.set(name, withSecrecy(name, { value, isSecret, ...(isPublic && { isPublic }) }));
  }
  for (const name of previous) {
    const value = await previousOf(context, name);
    if (!value.ok) return value;
    values.set(name, { value: value.value, isSecret: true });
  }
  return ok(values);
}

/** The value that the services kept to go back to. A service may have had its own before, so all must agree. */
async function previousOf(context: DaemonContext, name: string): Promise<Outcome<string>> {
  const found = new Set<string>();
  for (const { binding, variable } of usesOf(context, name)) {
    const kept = await previousVariables(context, binding, [variable]);
    if (kept.ok) for (const { value } of kept.value.variables) found.add(value);
  }
  const [value] = found;
  if (value !== undefined && found.size === 1) return ok(value);
  const reason =
    value === undefined
      ? `No service has a previous value of ${name}. A secret’s is kept until the new one has passed its watch.`
      : `The services have different previous values of ${name}.`;
  return refused(refusal('secret-not-set', reason, { remedy: 'Leave out --previous, and give the value yourself.' }));
}

/** Does for each service what `env set --no-restart` does. One that refuses does not keep the others from it. */
async function saveCopies(deps: SharedVariableDeps, names: readonly string[], rotates: boolean, by: Requester) {
  const refusals = new Map<string, RefusalAnswer>();
  const uses = names.flatMap((name) => usesOf(deps.context, name).map((use) => ({ ...use, name })));
  for (const [target, own] of Map.groupBy(uses, ({ binding }) => binding.target)) {
    if (!(await deps.knowsAtHome(target)).ok) continue;
    const shared = Object.fromEntries(own.map(({ variable, name }) => [variable, name]));
    const saved = await deps.variables.change(target, { variables: [], shared }, by);
    const secrets = saved.ok
      ? saved.value.changes.flatMap(({ after }) => (after?.kind === 'secret' ? after.value : []))
      : [];
    const done = rotates && saved.ok ? await forgetPrevious(deps.context, target, secrets, by) : saved;
    if (!done.ok) refusals.set(target, done.refusal as RefusalAnswer);
  }
  await deps.context.fleet.read();
  return refusals;
}

/** A `.env` that is stored whole has the value too, so its previous text goes as well. */
async function forgetPrevious(context: DaemonContext, target: string, names: readonly string[], by: Requester) {
  const { secrets, fleet } = context;
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  const dotEnv = binding && (await import('../../projects/variables.ts')).dotEnvSecretOf(binding);
  const values = [];
  for (const name of dotEnv ? [...names, dotEnv] : names) {
    const read = await secrets.read(target, name);
    if (!read.ok) return read;
    values.push({ name, bytes: read.value });
  }
  return secrets.rotate(target, values, by);
}
