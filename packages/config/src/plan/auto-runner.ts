// A runner of kind `auto` builds in the sandbox if the service's machine has one. The plan names what was chosen.

import { MARKS } from '@idunn/kernel/messages';
import type { BubblewrapGrant, RunnerGrant } from '../model/plan.ts';
import type { BoundInputs } from './bound.ts';
import type { HostFacts } from './host-facts.ts';
import { hostsIn, NO_LIMITS, openNetwork } from './preview-build.ts';
import { compileMounts } from './runners.ts';

/** The name of such a sandbox's network. No `[network]` table can have it, because an id has no space. */
const OPEN_NETWORK = 'of the sandbox';

export interface SandboxInputs extends Pick<BoundInputs, 'fleet' | 'binding'> {
  readonly hostFacts: Pick<HostFacts, 'sandboxesSteps' | 'unconfined'>;
}

/**
 * Whether a runner counts as `auto`. Before 0.3.0, `init` wrote `host-native` into every binding, under a comment of
 * its own. Nobody chose that value, so it holds only with consent. A staging has a copy of production's runner.
 */
export function isAuto(name: string, { fleet, binding: bound }: SandboxInputs): boolean {
  const { runner, staging_of: production = '' } = bound.binding;
  if (runner[name]?.kind !== 'host-native') return runner[name]?.kind === 'auto';
  const original = fleet.bindings.get(production) ?? bound;
  const isByInit = [MARKS.hostNativeByInit, MARKS.hostNativeByFirstInit].some((mark) =>
    original.document.text.includes(mark),
  );
  return isByInit && ![bound, original].some(({ binding }) => binding.accept?.includes('host-build'));
}

/** Moves the steps of an `auto` runner into the sandbox, where they reach public hosts and those of the binding. */
export function sandboxedIfAuto(name: string, grant: RunnerGrant, inputs: SandboxInputs): RunnerGrant {
  const { binding } = inputs.binding;
  const written = binding.runner[name];
  const canMove = grant.kind === 'host-native' && inputs.hostFacts.sandboxesSteps === true;
  if (written === undefined || !canMove || !isAuto(name, inputs)) return grant;
  const open = openNetwork(grant.environment, binding);
  // Unlike a preview, a service may reach every host that its binding lists, also on this machine.
  const network = { ...open, name: OPEN_NETWORK, preview: { isOpen: true, mirrors: open.hosts } };
  return { ...grant, kind: 'bubblewrap', mounts: compileMounts(written), limits: NO_LIMITS, network };
}

export const isAutoSandbox = ({ network }: BubblewrapGrant): boolean => network?.name === OPEN_NETWORK;

/** Lets the steps also reach the mirrors that a package tool's settings name. */
export function withMirrorsOf(grant: BubblewrapGrant, settings: string): BubblewrapGrant {
  if (grant.network === null) return grant;
  const hosts = [...grant.network.hosts, ...hostsIn(settings)];
  return { ...grant, network: { ...grant.network, hosts, preview: { isOpen: true, mirrors: hosts } } };
}
