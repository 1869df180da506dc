import { replicaName, type TargetRecord } from '@idunn/authority';
import { plannedSecrets, type SecretGrant } from '@idunn/config';
import { type RecordReader, readRecord, readServicePlan } from '../core/records.ts';

/** The records of the further replicas that a target has. */
export async function furtherRecords(store: RecordReader, target: string): Promise<readonly TargetRecord[]> {
  const highest = (await readRecord(store, 'target', target))?.scale?.highest ?? 1;
  const names = Array.from({ length: highest - 1 }, (_, index) => replicaName(target, index + 2));
  return (await Promise.all(names.map((name) => readRecord(store, 'target', name)))).filter((one) => one !== null);
}

/** The secrets needed to restart any replica. A replica that is still on an older release may need different ones. */
export async function admittedSecrets(store: RecordReader, target: string): Promise<readonly SecretGrant[]> {
  const records = [await readRecord(store, 'target', target), ...(await furtherRecords(store, target))];
  const digests = new Set(records.flatMap((one) => one?.admitted?.plan ?? []));
  const plans = await Promise.all([...digests].map((digest) => readServicePlan(store, digest)));
  return plans.flatMap((plan) => (plan ? plannedSecrets({ ...plan, runners: {} }) : []));
}
