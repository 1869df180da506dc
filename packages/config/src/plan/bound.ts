// Compiles the parts of a plan that the binding decides alone, whatever the commit asks for.
import { givenVariables } from '../binding/environment.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Plan, RehearsalContract, RolloutContract, SecretGrant, Steward } from '../model/plan.ts';
import type { SourceFacts } from '../model/source-facts.ts';
import { rootFolders } from '../roots/folders.ts';
import { compileDeadlines } from './deadlines.ts';
import type { HostFacts } from './host-facts.ts';
import { compileRegion } from './region.ts';
import { compileRoute } from './route.ts';

/** What every plan is compiled from. */
export interface BoundInputs {
  readonly fleet: Fleet;
  readonly machine: string;
  readonly binding: BindingDocument;
  readonly facts: SourceFacts;
  readonly hostFacts: HostFacts;
}

/** The fields of every plan. `speaks` is the protocol behind the route. */
export function compileBound(inputs: BoundInputs, speaks: Parameters<typeof compileRoute>[1]) {
  const { fleet, machine, binding: bound, facts, hostFacts } = inputs;
  const { binding } = bound;
  if (hostFacts.signer.kind !== 'seen') throw new TypeError('an unchecked signer');
  return {
    fleet: fleet.id,
    machine,
    target: binding.target,
    source: facts,
    bindingDigest: bound.digest,
    ...(binding.staging_of !== undefined && { stagingOf: binding.staging_of }),
    ...(binding.preview_of !== undefined && { previewOf: binding.preview_of }),
    steward: compileSteward(binding),
    ...(binding.tenant === undefined ? {} : { tenant: binding.tenant }),
    ...(Object.keys(binding.roots).length > 0 && { roots: rootFolders(fleet.id, binding) }),
    route: compileRoute(bound, speaks),
    deadlines: compileDeadlines(bound, facts),
    drainMs: binding.rollout.drain_ms,
    retainReleases: binding.retention.releases,
    signer: hostFacts.signer.value,
    ...compileRegion(fleet, binding),
  };
}

/** The further fields of a plan that runs processes. */
export const compileBoundService = (binding: Binding): Pick<Plan, 'continuity' | 'rollout'> => ({
  continuity: compileContinuity(binding),
  rollout: compileRollout(binding),
});

function compileContinuity({ continuity }: Binding): Plan['continuity'] {
  const { failed_after_ms, immediate_restarts, backoff_ms, max_backoff_ms } = continuity;
  return {
    failedAfterMs: failed_after_ms ?? null,
    ...(immediate_restarts !== undefined && { immediateRestarts: immediate_restarts }),
    ...(backoff_ms !== undefined && { backoffMs: backoff_ms }),
    ...(max_backoff_ms !== undefined && { maxBackoffMs: max_backoff_ms }),
  };
}

const compileSteward = ({ steward }: Binding): Steward | null =>
  steward === undefined ? null : { user: steward.user, store: steward.store };

export function compileRehearsal({ rehearsal, preview_of: production }: Binding): RehearsalContract {
  const { timeout_ms: timeoutMs, copy_limit_bytes: copyLimitBytes, network } = rehearsal;
  return { timeoutMs, copyLimitBytes, ...(network === true && production === undefined && { network }) };
}

function compileRollout({ rollout: { strategy, reason } }: Binding): RolloutContract {
  if (strategy === 'candidate-then-promote') return { strategy };
  if (reason === undefined) throw new TypeError('an unchecked binding');
  return { strategy, reason };
}

/** What a plan takes of the binding's variables, processes and secrets. */
interface Requested {
  readonly variables: readonly string[];
  readonly processes: readonly string[];
  readonly secrets: readonly SecretGrant[];
}

/**
 * Lists what the binding grants but the commit does not request. The program gets none of it, because a name needs both
 * a value in the binding and a request.
 */
export function unaskedIn({ variables, processes, secrets }: Requested, binding: Binding): Pick<Plan, 'unasked'> {
  const { environment, secret, process = {} } = binding;
  const requestedNames = new Set([
    ...givenVariables(variables, binding).map((name) => `environment.${name}`),
    ...secrets.map(({ name }) => `secret.${name}`),
    ...processes.map((id) => `process.${id}`),
  ]);
  const grantedNames = [
    ...Object.keys(process).map((name) => `process.${name}`),
    ...Object.keys(environment).map((name) => `environment.${name}`),
    ...Object.keys(secret).map((name) => `secret.${name}`),
  ];
  const unasked = grantedNames.filter((name) => !requestedNames.has(name)).toSorted();
  return unasked.length === 0 ? {} : { unasked };
}
