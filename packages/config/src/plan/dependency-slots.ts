// Replaces the placeholders for a dependency's host, port and secret in a plan.

import { isDeepStrictEqual } from 'node:util';
import { type Outcome, ok } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { launchHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import { type ConfigFault, refusedFaults } from '../document/fault.ts';
import { hasOwnNetwork, linkNameOf, type PlannedDependency } from '../model/graph.ts';
import type { LaunchPart, LaunchValue, Plan, SecretGrant } from '../model/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';

export interface Documents {
  /** Absent for a service whose commit has no recipe. Only its binding then relates it to others. */
  readonly recipe?: RecipeDocument;
  readonly binding: BindingDocument;
}

type Report = (slot: string, why: string) => void;
type OutOfReach = (provider: string, what: 'address' | 'secret') => string | null;

const SLOT = /^dependency-(host|port|secret):(.+)$/;
const partsOf = (value: LaunchValue): readonly LaunchPart[] => ('parts' in value ? value.parts : [value]);
const textOf = (parts: readonly LaunchPart[]): string =>
  parts.map((one) => ('literal' in one ? one.literal : '')).join('');

/**
 * Fills the dependency placeholders. An address becomes literal text. A variable with a credential moves from the
 * environment to that secret's variables, so its value is assembled only at launch (F30).
 */
export function fillDependencies(
  plan: Plan,
  { recipe, binding }: Documents,
  credentialOf: (dependency: PlannedDependency) => SecretGrant | null,
  outOfReach: OutOfReach,
): Outcome<Plan> {
  const faults: ConfigFault[] = [];
  const secrets = new Map(plan.launch.secrets.map((secret) => [secret.name, secret]));
  const environment: Record<string, LaunchValue> = {};
  for (const [variable, template] of Object.entries(plan.launch.environment)) {
    const fault: Report = (slot, why) =>
      void faults.push(faultAt(binding.document, ['environment', variable], 'not-admitted', `slot "${slot}" ${why}`));
    const value = fill(plan, template, fault, outOfReach);
    const parts = partsOf(value);
    const at = parts.findIndex((part) => 'slot' in part && SLOT.test(part.slot));
    const part = parts[at];
    if (part === undefined || 'literal' in part) {
      environment[variable] = value;
      continue;
    }

    const dependency = dependencyOf(plan, part.slot);
    const granted = dependency === undefined ? null : credentialOf(dependency);
    if (granted === null) {
      const { provider = null } = dependency ?? {};
      const grant =
        outOfReach(provider ?? '', 'secret') ?? `a [[credential]] for "${plan.target}" in the binding of ${provider}`;
      fault(part.slot, `needs ${provider === null ? 'a secret in the [[external_capability]]' : grant}`);
      continue;
    }

    if (parts.filter((one) => 'slot' in one).length > 1) fault(part.slot, 'can stand only beside text and addresses');
    if (parts.length > 1 && plan.health.kind === 'attended' && plan.health.probe.kind === 'command') {
      fault(part.slot, 'must be the whole value where health is probed by a command');
    }
    // An identical secret is no clash of names, because a link's password is already among the launch's secrets.
    if (
      dependency?.provider !== null &&
      plan.launch.secrets.some((one) => one.name === granted.name && !isDeepStrictEqual(one, granted))
    ) {
      fault(part.slot, `needs the name "${granted.name}", which a secret of this binding has`);
    }

    const { variables = [], around } = secrets.get(granted.name) ?? {};
    const text = { before: textOf(parts.slice(0, at)), after: textOf(parts.slice(at + 1)) };
    const all = parts.length === 1 ? around : { ...around, [variable]: text };
    secrets.set(granted.name, { ...granted, variables: [...variables, variable], ...(all && { around: all }) });
  }

  const recipeFault: Report = (slot, why) =>
    void faults.push(
      faultAt((recipe ?? binding).document, ['service'], 'undefined-reference', `slot "${slot}" ${why}`),
    );
  const filled = mapWords({ ...plan, launch: { ...plan.launch, environment: {} } }, (word) => {
    const value = fill(plan, word, recipeFault, outOfReach);
    for (const part of partsOf(value)) {
      if ('slot' in part && SLOT.test(part.slot))
        recipeFault(part.slot, 'cannot stand in arguments, which every user can read');
    }
    return value;
  });
  if (faults.length > 0) return refusedFaults(faults);

  const { unasked = [], ...rest } = filled;
  const unused = unasked.filter((name) => !name.startsWith('secret.') || !secrets.has(name.slice('secret.'.length)));
  const launch = { ...filled.launch, environment, secrets: [...secrets.values()] };
  return ok({ ...rest, launch, ...(unused.length === 0 ? {} : { unasked: unused }) });
}

/** Whether any argument or variable of the launch contains this placeholder. */
export function hasSlot(launch: Plan['launch'], slot: string): boolean {
  let isFound = false;
  mapWords(launch, (word) => {
    isFound ||= partsOf(word).some((part) => 'slot' in part && part.slot === slot);
    return word;
  });
  return isFound;
}

const dependencyOf = ({ graph }: Plan, slot: string): PlannedDependency | undefined =>
  graph?.dependencies.find(({ capability }) => capability === SLOT.exec(slot)?.[2]);

/**
 * Fills all dependency placeholders except credentials. A value that names an unmet optional dependency becomes empty.
 */
function fill(plan: Plan, value: LaunchValue, fault: Report, outOfReach: OutOfReach): LaunchValue {
  const parts: LaunchPart[] = [];
  for (const part of partsOf(value)) {
    const [slot, what, name] = ('slot' in part ? SLOT.exec(part.slot) : null) ?? [];
    const { address: outside, provider } = (slot === undefined ? null : dependencyOf(plan, slot)) ?? {};
    const link = plan.launch.links?.find((one) => one.name === linkNameOf(name ?? ''));
    const callsByName = hasOwnNetwork(plan.launch) || launchHas(plan.launch, 'relays-links');
    const address = link && callsByName ? { host: link.name, port: link.port } : outside;
    // `provider` is `undefined` if no such dependency is declared, and `null` if no service of the fleet provides it.
    if (slot === undefined) parts.push(part);
    else if (provider === undefined) fault(slot, `needs a [[dependency]] on "${name}" in the recipe, or a link`);
    else if (provider === null && address === undefined) return { literal: '' };
    else if (what === 'secret') parts.push(part);
    else if (address === undefined) {
      fault(slot, `needs ${outOfReach(provider ?? '', 'address') ?? `a [route] in the binding of ${provider}`}`);
    } else if (what === 'port') parts.push({ literal: String(address.port) });
    else parts.push({ literal: address.host.includes(':') && 'parts' in value ? `[${address.host}]` : address.host });
  }
  if (parts.every((part) => 'literal' in part)) return { literal: textOf(parts) };
  return 'parts' in value ? { parts } : value;
}

/** Maps every value that has a placeholder, anywhere in the plan. */
function mapWords<T>(value: T, change: (word: LaunchValue) => LaunchValue): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => mapWords(item, change)) as T;
  const isWord =
    ('parts' in value && Array.isArray(value.parts)) || ('slot' in value && typeof value.slot === 'string');
  if (isWord && Object.keys(value).length === 1) return change(value as LaunchValue) as T;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, mapWords(item, change)])) as T;
}
