// Finds out from the records who runs with the values of a service's stored secrets.

import { admissionsOf, launchIn, onDuty, type TargetRecord } from '@idunn/authority';
import type { SecretUsers } from '@idunn/system';
import { type RecordReader, readRecord } from '../core/records.ts';
import { admittedSecrets, furtherRecords } from './replicas.ts';

/** The records of all replicas of a target, the first one first. */
async function replicaRecords(store: RecordReader, target: string): Promise<readonly TargetRecord[]> {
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

/** The users of the target's secrets. `names` has those that a launch reads; any other needs no previous value. */
export async function secretUsers(
  store: RecordReader,
  target: string,
): Promise<SecretUsers & { readonly names: readonly string[] }> {
  const records = await replicaRecords(store, target);
  const names = (await admittedSecrets(store, target)).map(({ name }) => name);
  const admissions = records[0] === undefined ? [] : admissionsOf(records[0]).map(({ transaction }) => transaction);
  return { names, live: await liveActivations(store, records), admissions };
}

/** The activations that run. `null` while a command is queued, because that may still need any previous value. */
export async function settledActivations(store: RecordReader, target: string): Promise<readonly string[] | null> {
  const records = await replicaRecords(store, target);
  return records.some(({ queue }) => queue.length > 0) ? null : liveActivations(store, records);
}
