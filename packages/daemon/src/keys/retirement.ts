import type { DaemonContext } from '../context.ts';
import type { RecordReader } from '../records.ts';
import { readRecord } from '../records.ts';
import { furtherRecords } from '../replicas.ts';
import { admittedDossier } from '../verify/dossier.ts';

/** Deletes the signers that nothing names any more. A target at which something is at work is left for later. */
export async function retireSigners({ keyring, store, fleet }: DaemonContext): Promise<void> {
  for (const target of fleet.last.targets) {
    if (keyring.anchors(target).length < 2) continue;
    const record = await readRecord(store, 'target', target);
    if (record === null) continue;
    const { queue, draining, restart, takenBy, stranded } = record;
    const isQuiet =
      queue.length === 0 && draining.length === 0 && [restart, takenBy, stranded].every((one) => one === null);
    // A replica that has not followed may still sign with an older key.
    const isAlike = (await furtherRecords(store, target)).every((one) => one.admitted?.plan === record.admitted?.plan);
    const inUse = isQuiet && isAlike ? await signerInUse(store, target) : null;
    if (inUse !== null) await keyring.retire(target, inUse);
  }
}

/** The signer that what is admitted signs with; `null` when nothing is. */
export const signerInUse = async (store: RecordReader, target: string): Promise<string | null> =>
  (await admittedDossier(store, target))?.plan.signer.keyId ?? null;
