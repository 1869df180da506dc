import { replicaName, type TargetRecord } from '@idunn/authority';
import { type RecordReader, readRecord } from './records.ts';

/** The records of the further replicas that a target has. */
export async function furtherRecords(store: RecordReader, target: string): Promise<readonly TargetRecord[]> {
  const highest = (await readRecord(store, 'target', target))?.scale?.highest ?? 1;
  const names = Array.from({ length: highest - 1 }, (_, index) => replicaName(target, index + 2));
  return (await Promise.all(names.map((name) => readRecord(store, 'target', name)))).filter((one) => one !== null);
}
