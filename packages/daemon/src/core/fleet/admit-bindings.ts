import { inSlices } from '@idunn/authority';
import { type Fleet, machineOfFiles } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { isRemoved } from '../../apps/removal/records.ts';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import type { FleetReading } from './fleet-source.ts';

/**
 * Holds the promise of `admitAll` for each loaded fleet, so that requests do not check every binding's key again.
 * If a key could not be created, the entry is deleted, and the next request tries again.
 */
const admissions = new WeakMap<Fleet, Promise<void>>();

/**
 * Reloads the fleet, and creates a signing key for each new binding's service. Pass `target` before planning a target,
 * and `about` when only reading it.
 */
export async function admitBindings(
  { fleet, keyring, store, machine }: DaemonContext,
  target?: string,
  about?: string,
): Promise<Outcome<FleetReading>> {
  const reading =
    target === undefined || target === OBSERVER_TARGET ? ok(await fleet.read(about)) : await fleet.readFor(target);
  if (!reading.ok) return reading;
  const { fleet: currentFleet } = reading.value;
  function lacksKey(bound: string): boolean {
    const binding = currentFleet.bindings.get(bound)?.binding;
    // On another machine, the agent makes the signer.
    return binding !== undefined && machineOfFiles(binding) === machine.name && keyring.anchors(bound).length === 0;
  }
  /** The binding of a removed target may stay. It gets a new signer only when it is planned again. */
  const admit = async (bound: string): Promise<boolean> =>
    (await keyring.signer(bound)).ok || (await isRemoved(store, bound)) || (await keyring.admit(bound)).ok;
  async function admitAll(): Promise<void> {
    let isComplete = false;
    try {
      isComplete = (await inSlices([...currentFleet.bindings.keys()].filter(lacksKey), admit)).every(Boolean);
    } finally {
      if (!isComplete) admissions.delete(currentFleet);
    }
  }
  const admission = admissions.get(currentFleet) ?? admitAll();
  admissions.set(currentFleet, admission);
  await admission;
  const key = target !== undefined && lacksKey(target) ? await keyring.admit(target) : null;
  return key?.ok === false ? key : reading;
}
