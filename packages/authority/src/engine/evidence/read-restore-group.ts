import type { PeerRestore, RestoreGroupEvidence } from '../../model/restore-group-evidence.ts';
import type { Journal } from '../journal.ts';

/** Returns `null` for a restore of one target alone. */
export async function readRestoreGroup(journal: Journal, id: string): Promise<RestoreGroupEvidence | null> {
  const own = (await journal.read('restore-group', id))?.value;
  if (own === undefined) return null;
  const peers: PeerRestore[] = [];
  for (const { target, transaction } of own.peers) {
    // The transaction is read first, so the other records are at least as new as its result.
    const tx = (await journal.read('transaction', transaction))?.value ?? null;
    const isReady = (await journal.read('restore-group', transaction))?.value.isReady === true;
    const record = (await journal.read('target', target))?.value ?? null;
    peers.push({ target, transaction, tx, isReady, record });
  }
  return { own, peers };
}
