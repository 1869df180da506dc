import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { ownsNamespace } from '../ladder/identity.ts';
import type { Slot } from '../ladder/model.ts';
import type { HostRoute } from '../operations/port.ts';

/** One step of a plan. A plan is a value: it is printed, or it is carried out, and making it touches nothing. */
export type PlanStep =
  /** Continues only if none of the hosts routes to the namespace. */
  | { readonly kind: 'require-unrouted'; readonly namespace: string; readonly hosts: readonly string[] }
  | { readonly kind: 'sleep'; readonly namespace: string }
  /** Ends when everything in the namespace is ready. */
  | { readonly kind: 'wake'; readonly namespace: string }
  | { readonly kind: 'route-host'; readonly namespace: string; readonly route: HostRoute }
  | { readonly kind: 'drop-route'; readonly namespace: string; readonly host: string }
  /** A phase of creating a generation, which the caller carries out. */
  | { readonly kind: 'raise'; readonly namespace: string; readonly phase: RaisePhase };

/** Puts a namespace to sleep, after checking that no host of the slot routes to it. */
export function sleepPlan(slot: Slot, namespace: string): Outcome<readonly PlanStep[]> {
  if (!ownsNamespace(slot, namespace)) return refused(foreign(slot, namespace));
  return ok([
    { kind: 'require-unrouted', namespace, hosts: slot.hosts },
    { kind: 'sleep', namespace },
  ]);
}

export function wakePlan(slot: Slot, namespace: string): Outcome<readonly PlanStep[]> {
  return ownsNamespace(slot, namespace) ? ok([{ kind: 'wake', namespace }]) : refused(foreign(slot, namespace));
}

export interface Switch {
  /** The namespace that the host routes to now, or `null`. */
  readonly from: string | null;
  readonly to: string;
  readonly route: HostRoute;
}

/**
 * Moves one of the slot's hosts from one namespace to another. The order is guaranteed: the new namespace is awake
 * before the host routes to it, and the old route is dropped only once the new one exists. The old namespace stays
 * awake, so that switching back is just as fast.
 */
export function switchPlan(slot: Slot, { from, to, route }: Switch): Outcome<readonly PlanStep[]> {
  for (const namespace of from === null ? [to] : [from, to]) {
    if (!ownsNamespace(slot, namespace)) return refused(foreign(slot, namespace));
  }
  if (from === to) return refused(refusal('switch-nowhere', `${route.host} would be switched from ${to} to itself.`));
  if (!slot.hosts.includes(route.host)) {
    return refused(refusal('host-not-of-slot', `${route.host} is no host of ${slot.name}: ${slot.hosts.join(', ')}.`));
  }
  return ok([
    { kind: 'wake', namespace: to },
    { kind: 'route-host', namespace: to, route },
    ...(from === null ? [] : [{ kind: 'drop-route' as const, namespace: from, host: route.host }]),
  ]);
}

/**
 * The phases of raising a generation. Certificates come early because that step can refuse, and a refusal is cheap
 * while the namespace is empty. A failure is invisible before the host is switched, and an outage after it.
 */
export const RAISE_PHASES = ['access', 'namespace', 'tls', 'storage', 'secrets', 'release', 'data'] as const;
export type RaisePhase = (typeof RAISE_PHASES)[number];

/** Plans a new generation. The last step switches the host name to it. */
export function raisePlan(slot: Slot, change: Switch): Outcome<readonly PlanStep[]> {
  const switching = switchPlan(slot, change);
  if (!switching.ok) return switching;
  const phases = RAISE_PHASES.map((phase) => ({ kind: 'raise' as const, namespace: change.to, phase }));
  return ok([...phases, ...switching.value]);
}

/** The plan as a dry run prints it, with one numbered line for each step. */
export const renderPlan = (steps: readonly PlanStep[]): string =>
  steps.map((step, index) => `${index + 1}. ${sentence(step)}`).join('\n');

function sentence(step: PlanStep): string {
  switch (step.kind) {
    case 'require-unrouted':
      return `make sure that none of ${step.hosts.join(', ') || 'its hosts'} leads to ${step.namespace}`;
    case 'sleep':
      return `put ${step.namespace} to sleep`;
    case 'wake':
      return `wake ${step.namespace} and wait until it is ready`;
    case 'route-host': {
      const { host, service, port, tls } = step.route;
      const secured = tls === null ? '' : ` with the certificate ${tls}`;
      return `lead ${host} to ${service}:${port} in ${step.namespace}${secured}`;
    }
    case 'drop-route':
      return `drop the route of ${step.host} in ${step.namespace}`;
    case 'raise':
      return `raise ${step.namespace}: ${step.phase}`;
  }
}

const foreign = (slot: Slot, namespace: string): Refusal =>
  refusal('generation-foreign', `${namespace} is neither the namespace of ${slot.name} nor one of its generations.`);
