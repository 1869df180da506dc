import type { HostKeys } from '@idunn/host';
import { furtherRecords } from '../../apps/replicas.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import type { DaemonContext } from '../context.ts';
import type { RecordReader } from '../records.ts';
import { readRecord } from '../records.ts';

/** Deletes one machine's signers that nothing uses any more. A target with a transaction is left for later. */
export async function retireSigners(context: DaemonContext, machine: string, keys: HostKeys): Promise<void> {
  const { keyring, store, fleet, machines } = context;
  for (const target of fleet.last.targets) {
    const known = machines.entry(machine)?.signers.filter((one) => one.target === target) ?? keyring.anchors(target);
    if (known.length < 2) continue;
    const record = await readRecord(store, 'target', target);
    if (record === null) continue;
    const { queue, draining, restart, takenBy, stranded } = record;
    const isQuiet =
      queue.length === 0 && draining.length === 0 && [restart, takenBy, stranded].every((one) => one === null);
    // A replica that is not updated yet may still sign with an older key.
    const isAlike = (await furtherRecords(store, target)).every((one) => one.admitted?.plan === record.admitted?.plan);
    const inUse = isQuiet && isAlike ? await signerInUse(store, target) : null;
    if (inUse !== null) await machines.keepSigners(machine, target, [inUse, ...(await keys.retire(target, inUse))]);
  }
}

/** The signer of the admitted build; `null` if no build is admitted. */
export const signerInUse = async (store: RecordReader, target: string): Promise<string | null> =>
  (await admittedDossier(store, target))?.plan.signer.keyId ?? null;
