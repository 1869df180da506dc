// Decides whether a removed service's data may be deleted with it.

import { join } from 'node:path';
import { fleetOn, type StateContract, serverStoreOf, traitsOf } from '@idunn/config';
import type { Host } from '@idunn/host';
import { type Refusal, refusal } from '@idunn/kernel';
import { CLAIM_FILE } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import { deletablePart, isRemoved, type RecordedState, recordedState } from './records.ts';

type StateHost = Pick<Host, 'lease' | 'upkeep' | 'link' | 'certificates' | 'backups' | 'forwarding'>;

export interface StateDrivers {
  readonly hosts: { on(machine: string): StateHost };
}

/** A machine's host, or `null` if the machine was removed from the fleet and can no longer be reached. */
export function hostUnlessRemoved({ hosts }: StateDrivers, machine: string): StateHost | null {
  const host = hosts.on(machine);
  return host.link?.standing().kind === 'removed' ? null : host;
}

/**
 * Why a target's state must not be deleted with it; `null` if it may. A renamed or moved service keeps using the same
 * state under another binding or another owner claim.
 */
export async function whyNotDeletable(
  { fleet, machines }: DaemonContext,
  drivers: StateDrivers,
  target: string,
  { state, machine }: RecordedState,
): Promise<Refusal | null> {
  const host = hostUnlessRemoved(drivers, machine);
  if (host === null) {
    const remedy = `Leave --delete-state out, and delete ${state.root} on ${machine} yourself.`;
    const isGone = machines.entry(machine)?.removed?.destroyed === true;
    return isGone ? null : refusal('state-not-deletable', `${machine} was removed from the fleet.`, { remedy });
  }

  const { id, bindings } = fleetOn((await fleet.read()).fleet, machine);
  const others = [...bindings].flatMap(([other, { binding }]) =>
    other === target || binding.state === undefined ? [] : [{ other, root: binding.state.root }],
  );
  const roots = [state.root, ...others.map(({ root }) => root)];
  const resolved = await host.upkeep.realPaths(target, roots);
  const [ownRoot = '', ...otherRoots] = resolved.map((real, at) => asDirectory(real ?? roots[at] ?? ''));
  const shared = others[otherRoots.findIndex((root) => root.startsWith(ownRoot) || ownRoot.startsWith(root))];
  if (shared !== undefined) {
    return refusal('state-not-deletable', `The binding of ${shared.other} names ${shared.root} as its data directory.`);
  }

  const claim = await host.lease.readClaim(state);
  if (claim.kind === 'unknown') {
    const server = bindings.get(target)?.binding.secret[serverStoreOf(state)?.secret.name ?? '']?.server;
    const remedy = `Its database is in ${server}: run idunn up ${server} first, or leave --delete-state out.`;
    return refusal('claim-unreadable', `The owner claim: ${claim.because}.`, server ? { remedy } : {});
  }
  if (claim.kind === 'absent' || (claim.value.fleet === id && claim.value.target === target)) return null;
  return refusal('state-not-deletable', `${state.root} belongs to ${claim.value.fleet}/${claim.value.target}.`);
}

/** Refuses to delete the data that an earlier removal kept. That removal deleted the records that name the stores. */
export async function whyDataStays(
  { store, fleet }: DaemonContext,
  drivers: StateDrivers,
  target: string,
): Promise<Refusal | null> {
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding?.state === undefined || !(await isRemoved(store, target))) return null;
  const { node, state } = binding;
  const upkeep = hostUnlessRemoved(drivers, node)?.upkeep;
  // An agent refuses the question if its owner has not allowed the service.
  const claimPaths = await upkeep?.realPaths(target, [join(state.root, CLAIM_FILE)]).catch(() => null);
  if (typeof claimPaths?.[0] !== 'string') return null;
  const reason = `${target} was removed earlier, so Idunn no longer knows which data in ${state.root} to delete.`;
  const remedy = `Run idunn up ${target}, or delete that directory on its server yourself. Then repeat this command.`;
  return refusal('state-not-deletable', reason, { remedy });
}

/** Whether the stored secret with the URL of the state's server is gone. */
export async function lacksServerUrl({ secrets }: DaemonContext, { state }: RecordedState): Promise<boolean> {
  const secret = serverStoreOf(state)?.secret;
  if (secret === undefined || !('storedFor' in secret)) return false;
  return !(await secrets.list(secret.storedFor)).some(({ name }) => name === (secret.storedAs ?? secret.name));
}

/**
 * The state that a removal locks: one in a database server or of a Compose project, if the target still owns it. An
 * unreadable claim gives `null`, so that a server that may be gone for good does not block the removal.
 */
export async function stateToLock(
  { store, fleet, log }: DaemonContext,
  host: StateHost,
  target: string,
  isRestoredElsewhere: boolean,
): Promise<StateContract | null> {
  const state = deletablePart(await recordedState(store, target), isRestoredElsewhere)?.state;
  const { hasServer, hasPlainCopy } = traitsOf(state);
  if (state === undefined || !(hasServer || hasPlainCopy)) return null;
  const claim = await host.lease.readClaim(state);
  if (claim.kind === 'unknown' && hasServer)
    log.warn({ part: 'removal' }, `roles of ${target} may stay open: ${claim.because}`);
  const isOwn = claim.kind === 'seen' && claim.value.fleet === fleet.last.fleet.id && claim.value.target === target;
  return isOwn ? state : null;
}

const asDirectory = (path: string): string => `${path}/`.replaceAll(/[\\/]+/g, '/');
