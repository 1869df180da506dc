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
  const isFileNewer = hasSameOwner(file.value, server) && file.value.highestEpoch > server.highestEpoch;
  return isFileNewer || file.value.fleet !== fleet ? file : seen(server);
}

/**
 * Notes in the marker that the server has taken a claim. Returns the claim that the write of the file may replace:
 * `over`, or the file's own claim if that is an earlier one of the same owner.
 */
export async function noteClaim(
  state: StateContract,
  files: LeasePort,
  claim: OwnerClaim,
  over: OwnerClaim | null,
): Promise<OwnerClaim | null> {
  const [marker, file] = await Promise.all([readMarker(state), files.readClaim(state)]);
  // A failure blocks no start. The marker then keeps a lower epoch, until the next claim.
  if (marker.ok && marker.value) await writeMarker(state, { ...marker.value, claim }, marker.value.tried);
  const isFileBehind =
    file.kind === 'seen' && hasSameOwner(file.value, over) && file.value.highestEpoch < (over?.highestEpoch ?? 0);
  return isFileBehind ? file.value : over;
}
