import type { LeasePort, OwnerClaim } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Evidence, seen } from '@idunn/kernel';
import { readMarker, writeMarker } from './marker.ts';

// Two fleets may share only the server or only the state root, so each of the two has an owner claim.

export const hasSameOwner = (one: OwnerClaim, other: OwnerClaim | null): boolean =>
  one.fleet === other?.fleet && one.target === other.target;

/**
 * Chooses the claim that counts. A foreign claim comes first, the server's before the file's. Of two own claims, the
 * later one counts.
 */
export function claimOfBoth(
  fleet: string,
  server: OwnerClaim | null,
  file: Evidence<OwnerClaim>,
): Evidence<OwnerClaim> {
  if (file.kind === 'unknown' || server === null) return file;
  if (file.kind === 'absent' || server.fleet !== fleet) return seen(server);
  const isLater = hasSameOwner(file.value, server) && file.value.highestEpoch > server.highestEpoch;
  return isLater || file.value.fleet !== fleet ? file : seen(server);
}

/** Notes in the marker that the server has taken a claim. Returns the `over` for the file's claim. */
export async function noteClaim(
  state: StateContract,
  files: LeasePort,
  claim: OwnerClaim,
  over: OwnerClaim | null,
): Promise<OwnerClaim | null> {
  const [marker, file] = await Promise.all([readMarker(state), files.readClaim(state)]);
  // A failure blocks no start. The marker then keeps a lower epoch, until the next claim.
  if (marker.ok && marker.value) await writeMarker(state, { ...marker.value, claim }, marker.value.tried);
  const isEarlier =
    file.kind === 'seen' && hasSameOwner(file.value, over) && file.value.highestEpoch < (over?.highestEpoch ?? 0);
  return isEarlier ? file.value : over;
}
