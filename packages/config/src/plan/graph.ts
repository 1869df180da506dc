// Binds each dependency and link of a plan to its provider, and finds the provider's address and credential.

import { digestJson, type Outcome, refusal, refused } from '@idunn/kernel';
import { addressOf } from '../binding/graph.ts';
import { isClusterBinding } from '../binding/in-cluster.ts';
import type { Binding } from '../binding/schema.ts';
import { isStaticBinding } from '../binding/static.ts';
import { refusedFaults } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { isLoopback, NO_PORT, OWN_NODE, type PlannedDependency } from '../model/graph.ts';
import type { Plan, SecretGrant } from '../model/plan.ts';
import { whyUnreached } from '../project/links.ts';
import { containerGrantsOf, containersOf } from '../traits.ts';
import { addressOfBinding, declarationOf, externalOf, isRelated, isSameScope, relationsIn } from './declaration.ts';
import { type Documents, fillDependencies } from './dependency-slots.ts';
import { admitsLink, checkLinks, linksOf, publishedAddress, withLinks, withOpenings } from './links.ts';
import { compileSecrets } from './secrets.ts';

export interface GraphInputs extends Documents {
  readonly fleet: Fleet;
  /** The provider for each capability. Defaults to the first target whose binding may provide it. */
  readonly providers?: Readonly<Record<string, string | null>>;
}

const REGION_REMEDY =
  'List it in a provider’s binding, and give both bindings [region], or neither. Or add an [[external_capability]].';

/** The plan with its dependencies bound, and their addresses and credentials in its launch. */
export function withGraph(plan: Plan, inputs: GraphInputs): Outcome<Plan> {
  const { fleet, providers = {} } = inputs;
  const { relations } = relationsIn(inputs);
  const { binding } = inputs.binding;
  const { dependencies: open, after, before, conflicts } = declarationOf(fleet, relations, binding);

  const site = conflicts.find((name) => isStaticBinding(fleet.bindings.get(name)?.binding ?? {}));
  if (site !== undefined) {
    return refused(
      refusal('not-a-service', `${plan.target} conflicts with ${site}, a static release without a process.`),
    );
  }
  const local =
    binding.region && conflicts.find((name) => !isSameScope(binding, fleet.bindings.get(name)?.binding ?? binding));
  if (local !== undefined) {
    const reason = `${plan.target} conflicts with ${local}, which is outside the region, and could move beside it.`;
    return refused(refusal('target-conflict', reason, { remedy: 'Give both bindings [region], or neither.' }));
  }
  const faults = checkLinks(fleet, inputs);
  if (faults.length > 0) return refusedFaults(faults);

  const dependencies: PlannedDependency[] = [];
  for (const { kind, capability, schema, provider: named } of relations.dependency) {
    const candidates = open.find((one) => one.capability === capability)?.candidates;
    const provider = Object.hasOwn(providers, capability) ? providers[capability] : candidates?.[0];
    if (candidates?.length === 0 && kind !== 'optional') {
      const who = named === undefined ? 'no binding of the fleet lists' : `no binding of ${named} lists`;
      const reason = `${plan.target} → needs ${schema}, and ${who} the capability "${capability}".`;
      return refused(refusal('provider-missing', reason, fleet.region && { remedy: REGION_REMEDY }));
    }
    const bound = bindDependency(fleet, binding, { kind, capability, schema, provider: provider ?? null });
    const unreached = whyUnreached(plan, bound, binding, fleet.bindings.get(provider ?? '')?.binding);
    if (unreached !== null) return refused(unreached);
    dependencies.push(bound);
  }

  for (const { candidates, ...need } of linksOf(binding)) {
    const provider = candidates[0] ?? '';
    const theirs = fleet.bindings.get(provider)?.binding;
    const opened = withOpenings({ ...need, provider }, { binding, provider: theirs }, containerGrantsOf(plan.launch));
    const bound = bindDependency(fleet, binding, opened);
    if (bound.address === undefined && need.link?.port !== NO_PORT) {
      const needed = whyOutOfReach(binding, theirs, 'address');
      const remedy =
        `It needs ${needed ?? `a [route] in the binding of ${provider}`}. ` +
        `To do without the link, run idunn up ${plan.target} --unlink ${need.capability}.`;
      return refused(
        refusal('provider-missing', `${plan.target} cannot reach ${provider}, to which it links.`, { remedy }),
      );
    }
    if (bound.address && containersOf(plan.launch).some(({ name }) => name === need.capability)) {
      const reason = `${plan.target} has a container ${need.capability}, and a link of that name.`;
      return refused(refusal('compose-invalid', reason, { remedy: 'Give the link another name.' }));
    }
    dependencies.push(bound);
  }

  const graph =
    isRelated(relations) || dependencies.length > 0 ? { graph: { dependencies, after, before, conflicts } } : {};
  const credential = (dependency: PlannedDependency) => credentialOf(fleet, binding, dependency);
  return fillDependencies(withLinks({ ...plan, ...graph }, fleet, credential), inputs, credential, (provider, what) =>
    whyOutOfReach(binding, fleet.bindings.get(provider)?.binding, what),
  );
}

/**
 * If a placeholder cannot be filled because of which machines the targets run on, describes what it needs. Otherwise
 * returns `null`.
 */
function whyOutOfReach(own: Binding, provider: Binding | undefined, what: 'address' | 'secret'): string | null {
  if (provider === undefined) return null;
  const { target, node } = provider;
  const isApart = node !== own.node;
  if (what === 'secret') return isApart ? `${target} on the same machine, because no secret travels` : null;
  if (isClusterBinding(provider)) return isApart ? `${own.target} in the cluster ${node} too, beside ${target}` : null;
  const host = isApart ? `, on an address that ${own.node} can reach` : '';
  if (node !== OWN_NODE) return `a [route], or an [endpoint] with a single port, in the binding of ${target}${host}`;
  return isApart ? `a [route] in the binding of ${target}${host}` : null;
}

/** The dependency with its address, and its probe if it is outside the fleet. */
export function bindDependency(fleet: Fleet, binding: Binding, dependency: PlannedDependency): PlannedDependency {
  const { kind, capability, schema, provider, link } = dependency;
  const need = { kind, capability, schema, provider, ...(link && { link }) };
  if (link?.port === NO_PORT) return need;
  const { endpoint, health } = (link ? undefined : externalOf(binding, capability)) ?? {};
  if (endpoint === undefined || health === undefined) {
    const theirs = provider === null ? undefined : fleet.bindings.get(provider)?.binding;
    const published = link && binding.link?.[capability]?.published_port;
    const address = (theirs && (published ? publishedAddress(theirs, published) : addressOfBinding(theirs))) ?? null;
    const inCluster = theirs !== undefined && isClusterBinding(theirs);
    // An address inside a cluster or on loopback can be reached only from the same node.
    const isReached = address !== null && (theirs?.node === binding.node || !(inCluster || isLoopback(address.host)));
    return isReached ? { ...need, address } : need;
  }

  const address = addressOf(endpoint);
  const probed = { address: { ...address, port: health.port ?? address.port }, timeoutMs: health.timeout_ms };
  const check =
    health.kind === 'tcp' ? { kind: health.kind } : { kind: health.kind, path: health.path, statuses: health.status };
  return { ...need, address, probe: { ...check, ...probed } };
}

/**
 * The secret that the bindings give this dependent. A provider's secret must be granted by the provider's binding
 * (I11).
 */
function credentialOf(fleet: Fleet, binding: Binding, { capability, provider }: PlannedDependency): SecretGrant | null {
  const owner = provider === null ? binding : fleet.bindings.get(provider)?.binding;
  const name =
    provider === null
      ? externalOf(binding, capability)?.secret
      : owner?.credential?.find((one) => one.capability === capability && one.targets.includes(binding.target))?.secret;
  const [secret] = owner?.node !== binding.node || name === undefined ? [] : compileSecrets(owner, {}, [name]);
  if (secret === undefined || provider === null) return secret ?? null;
  // Prefix the provider's name, because the dependent may have a secret of the same name.
  const prefixed = `${provider}.${secret.name}`.slice(0, 100);
  return { ...secret, name: prefixed, ...('storedFor' in secret ? { storedAs: secret.name } : {}) };
}

/** Whether the current bindings give a plan this secret as the credential of a dependency. */
export function stillGrantsCredential(fleet: Fleet, binding: Binding, plan: Plan, secret: SecretGrant): boolean {
  const { variables: _, around: __, ...source } = secret;
  const granted = (plan.graph?.dependencies ?? []).map((one) => credentialOf(fleet, binding, one));
  return granted.some((one) => one !== null && digestJson(one) === digestJson(source));
}

/** Whether the current bindings would bind a dependency of an earlier plan in the same way. */
export function stillGrantsDependency(fleet: Fleet, binding: Binding, dependency: PlannedDependency): boolean {
  const { capability, provider, address } = dependency;
  const current = bindDependency(fleet, binding, dependency);
  const isSamePlace = current.address?.host === address?.host && current.address?.port === address?.port;
  const theirs = fleet.bindings.get(provider ?? '')?.binding;
  const isLinked = binding.link?.[capability]?.service === provider && theirs !== undefined;
  if (dependency.link) return isSamePlace && isLinked && admitsLink(theirs, binding, capability);
  return isSamePlace && (provider === null || binding.uses?.includes(capability) === true);
}
