import { realpath } from 'node:fs/promises';
import { deleteState } from '@idunn/drivers';
import { type Refusal, refusal } from '@idunn/kernel';
import { fleetOn, type StateContract } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import type { RecordedState } from './records.ts';

export interface StateDrivers extends Pick<Drivers, 'lease'> {
  readonly agents: Pick<Drivers['agents'], 'at'>;
}

/** The disk that a target's state is on. */
interface StateDisk {
  readonly lease: Pick<Drivers['lease'], 'readClaim'>;
  /** `null` for a path that is not there. */
  realPaths(paths: readonly string[]): Promise<readonly (string | null)[]>;
  close(state: StateContract): Promise<unknown>;
  erase(state: StateContract): Promise<void>;
}

export const realPathsHere: StateDisk['realPaths'] = (paths) =>
  Promise.all(paths.map((path) => realpath(path).catch(() => null)));

/** `null` on a machine that was removed: nothing there can be touched any more. */
export function diskOf({ lease, agents }: StateDrivers, target: string, machine: string): StateDisk | null {
  const remote = agents.at(machine);
  if (remote === null)
    return { lease, realPaths: realPathsHere, close: (state) => lease.release(state), erase: deleteState };
  if (remote.link.standing().kind === 'removed') return null;
  const { upkeep } = remote;
  return {
    lease: remote.lease,
    realPaths: (paths) => upkeep.realPaths(target, paths),
    close: (state) => upkeep.closeState(target, state),
    async erase(state) {
      const erased = await upkeep.removeState(target, state);
      if (!erased.ok) throw new Error(`${erased.refusal.reason} ${erased.refusal.remedy}`);
    },
  };
}

/**
 * Why a target's state must not be deleted with it; `null` if it may. A renamed or moved service goes on with the same
 * state under another binding or another owner claim.
 */
export async function whyNotDeletable(
  { fleet, machines }: DaemonContext,
  drivers: StateDrivers,
  target: string,
  { state, machine }: RecordedState,
): Promise<Refusal | null> {
  const disk = diskOf(drivers, target, machine);
  if (disk === null) {
    const remedy = `Leave --delete-state out, and delete ${state.root} on ${machine} yourself.`;
    const isGone = machines.entry(machine)?.removed?.destroyed === true;
    return isGone ? null : refusal('state-not-deletable', `${machine} was removed from the fleet.`, { remedy });
  }
  const { id, bindings } = fleetOn((await fleet.read()).fleet, machine);
  const others = [...bindings].flatMap(([other, { binding }]) =>
    other === target || binding.state === undefined ? [] : [{ other, root: binding.state.root }],
  );
  const roots = [state.root, ...others.map(({ root }) => root)];
  const [own = '', ...theirs] = (await disk.realPaths(roots)).map((real, at) => asDirectory(real ?? roots[at] ?? ''));
  const shared = others[theirs.findIndex((one) => one.startsWith(own) || own.startsWith(one))];
  if (shared !== undefined) {
    return refusal('state-not-deletable', `The binding of ${shared.other} names ${shared.root} as its state root.`);
  }
  const claim = await disk.lease.readClaim(state);
  if (claim.kind === 'unknown') return refusal('claim-unreadable', `The owner claim: ${claim.because}.`);
  if (claim.kind === 'absent' || (claim.value.fleet === id && claim.value.target === target)) return null;
  return refusal('state-not-deletable', `${state.root} belongs to ${claim.value.fleet}/${claim.value.target}.`);
}

const asDirectory = (path: string): string => `${path}/`.replaceAll(/[\\/]+/g, '/');
