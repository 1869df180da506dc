import { type Outcome, ok } from '@idunn/kernel';
import { machineOfFiles } from '@idunn/release';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import { isRemoved } from '../removal/records.ts';
import type { FleetReading } from './fleet-source.ts';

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
  for (const [bound, { binding }] of reading.value.fleet.bindings) {
    // On another machine, the agent makes the signer.
    if (machineOfFiles(binding) !== machine.name) continue;
    if (keyring.anchors(bound).length > 0) continue;
    if ((await keyring.signer(bound)).ok) continue;
    // The binding of a removed target may stay. It gets a new signer only when it is planned again.
    if (bound !== target && (await isRemoved(store, bound))) continue;
    const key = await keyring.admit(bound);
    if (!key.ok && bound === target) return key;
  }
  return reading;
}
