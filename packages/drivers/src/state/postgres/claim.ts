import type { LeasePort, OwnerClaim } from '@idunn/authority';
import { type Evidence, type Outcome, ok, seen } from '@idunn/kernel';
import type { StateDatabase } from './access.ts';
import { literal } from './connection.ts';
import { readMarker, writeMarker } from './marker.ts';
import { readRow, refusalOf, stopIf, underRow } from './row.ts';

// Two fleets may share only the server or only the state root, so each of the two has an owner claim.

const hasSameOwner = (one: OwnerClaim, other: OwnerClaim | null): boolean =>
  one.fleet === other?.fleet && one.target === other.target;

/** A foreign claim comes first, the server's before the file's. Of two own claims, the later one counts. */
export async function readClaim(db: StateDatabase, files: LeasePort): Promise<Evidence<OwnerClaim>> {
  const [row, file] = await Promise.all([readRow(db), files.readClaim(db.state)]);
  if (file.kind === 'unknown' || !row?.claim) return file;
  if (file.kind === 'absent' || row.claim.fleet !== db.fleet) return seen(row.claim);
  const isLater = hasSameOwner(file.value, row.claim) && file.value.highestEpoch > row.claim.highestEpoch;
  return isLater || file.value.fleet !== db.fleet ? file : seen(row.claim);
}

/** Writes the server's claim by the rule of `LeasePort.writeClaim`. Returns the `over` for the file's claim. */
export async function claimServer(
  db: StateDatabase,
  files: LeasePort,
  claim: OwnerClaim,
  over: OwnerClaim | null,
): Promise<Outcome<OwnerClaim | null>> {
  const json = (value: unknown): string => `${literal(JSON.stringify(value))}::jsonb`;
  const verdict = await underRow(
    db,
    stopIf(
      `NOT held.claim @> ${json({ fleet: claim.fleet, target: claim.target })} AND held.claim <> ${json(over)}`,
      'foreign',
    ),
    `UPDATE idunn.lease SET claim = ${json(claim)} WHERE state_id = held.state_id;`,
  );
  if (verdict !== 'done') return refusalOf(db, verdict);
  const [marker, file] = await Promise.all([readMarker(db.state), files.readClaim(db.state)]);
  // A failure blocks no start. The marker then keeps a lower epoch, until the next claim.
  if (marker.ok && marker.value) await writeMarker(db.state, { ...marker.value, claim }, marker.value.tried);
  const isEarlier =
    file.kind === 'seen' && hasSameOwner(file.value, over) && file.value.highestEpoch < (over?.highestEpoch ?? 0);
  return ok(isEarlier ? file.value : over);
}
