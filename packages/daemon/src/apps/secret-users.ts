// Finds out from the records who runs with the values of a service's stored secrets.

import { admissionsOf, launchIn, onDuty, type TargetRecord } from '@idunn/authority';
import type { SecretUsers } from '@idunn/system';
import type { FleetSource } from '../core/fleet/fleet-source.ts';
import { type RecordReader, readRecord } from '../core/records.ts';
import { namesOfDataSecrets } from './removal/secrets.ts';
import { admittedSecrets, furtherRecords } from './replicas.ts';

/** The records of all replicas of a target, the first one first. */
export async function replicaRecords(store: RecordReader, target: string): Promise<readonly TargetRecord[]> {
  const first = await readRecord(store, 'target', target);
  return first === null ? [] : [first, ...(await furtherRecords(store, target))];
}

/** The activations that run, and those that a restart or a return is starting in their place. */
async function liveActivations(store: RecordReader, records: readonly TargetRecord[]): Promise<readonly string[]> {
  const ids = records.map(async (record) => {
    const owner = record.takenBy === null ? null : await readRecord(store, 'transaction', record.takenBy);
    const isBringingBack = owner?.request.kind === 'continuity' || owner?.state.phase === 'returning';
    return [onDuty(record)?.document.activation, isBringingBack ? launchIn(owner)?.id : undefined];
  });
  return (await Promise.all(ids)).flat().filter((id) => id !== undefined);
}

export async function secretUsers(store: RecordReader, target: string): Promise<SecretUsers> {
  const records = await replicaRecords(store, target);
  const admissions = records[0] === undefined ? [] : admissionsOf(records[0]).map(({ transaction }) => transaction);
  return { live: await liveActivations(store, records), admissions };
}

/** The secrets that need a previous value: those that the live version reads, or else those that may open the data. */
export async function secretsWithWayBack(
  context: { readonly fleet: FleetSource; readonly store: RecordReader },
  target: string,
): Promise<readonly string[]> {
  const admitted = await admittedSecrets(context.store, target);
  if (admitted.length > 0) return admitted.map(({ name }) => name);
  // Another member of a region may run the service. This one would never learn that the new value has passed.
  const isInRegion = context.fleet.last.fleet.bindings.get(target)?.binding.region !== undefined;
  return isInRegion ? [] : namesOfDataSecrets(context, target);
}
