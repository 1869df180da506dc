// Decisions for a pinned claim. During a migration, the claim pins the copy from before it, which is the only copy
// known to fit the claim's release (R10).

import { type Claim, isPinned, unpinned } from '../../model/claim.ts';
import { FORMAT_2 } from '../../model/member.ts';
import { type ActionKind, IDLE, type ServiceDecision, troubled, writeClaim } from './action.ts';
import { known, type ServiceEvidence } from './evidence.ts';

const UNPIN_ACTIONS: readonly ActionKind[] = [
  'store-package',
  'write-mark',
  'send',
  'flush',
  'flush-server',
  'write-claim',
];

/** While its claim is pinned, the home neither starts a release nor gives the service away (R10). */
export function decidePinned(e: ServiceEvidence, claim: Claim, wanted: Claim['wanted']): ServiceDecision {
  if (e.claim.kind !== 'seen') return IDLE;
  if (claim.wanted !== wanted) return writeClaim(e, claim, { wanted });
  // Unpinning takes several actions, so it waits while any of them is in backoff.
  if (mayUnpin(e, claim)) return UNPIN_ACTIONS.some((kind) => e.resting.includes(kind)) ? IDLE : { kind: 'unpin' };
  if (known(e.local)?.busy !== false) return IDLE;
  const failover = claim.pinned === null ? 'has no copy to fail over to' : 'would fail over to the data from before it';
  return troubled('copy-pinned', `A migration of ${claim.service} is unfinished. It cannot move, and ${failover}.`);
}

/** Whether the migration is over, done or undone, so that one release fits the data again. */
export function mayUnpin(e: ServiceEvidence, claim: Claim): boolean {
  const local = known(e.local);
  if (local === null || local.isMigrating === true || local.isSwitching === true) return false;
  return local.writer !== undefined || claim.pinned !== null;
}

/**
 * The claim for a member that takes over from the pinned copy. A database server cannot go back to that copy, so
 * perhaps no release fits its data. Such a service is marked as half migrated, and stays down (R10).
 */
export function abandonPin(claim: Claim): Claim {
  if (!isPinned(claim) || claim.needs.hasServer !== true) return unpinned(claim);
  return { ...unpinned(claim), halfMigrated: true, wanted: claim.wanted === 'running' ? 'down' : claim.wanted };
}

/** Whether a program may write although the claim is pinned. The next deployment may already keep the pin in place. */
export function isPinOutlived(e: ServiceEvidence, claim: Claim): boolean {
  const local = known(e.local);
  if (!isPinned(claim) || local?.state !== 'admitted' || local.isMigrating === true) return false;
  return mayUnpin(e, claim) || (known(e.mark)?.release ?? claim.release) !== claim.release;
}

/** After a reboot, data that is newer than the pinned copy counts only if this machine's records describe it. */
export function isAccountedFor(e: ServiceEvidence, { pinned = null }: Claim): boolean {
  const local = known(e.local);
  return pinned === null || local?.isMigrating === true || local?.writer !== undefined;
}

/**
 * Sets the claim's schemas to those of the local data. If those are unknown, the claim keeps its old schemas only if
 * `release` is unchanged.
 */
export function withSchemas(e: ServiceEvidence, claim: Claim, release: Claim['release']): Claim {
  const schemas = (e.floor ?? 1) < FORMAT_2 ? undefined : known(e.local)?.schemas;
  if (schemas !== undefined) return { ...claim, schemas };
  const { schemas: _, ...withoutSchemas } = claim;
  return release === claim.release ? claim : withoutSchemas;
}
