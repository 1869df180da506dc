import type { LeasePort, OwnerClaim } from '@idunn/authority';
import { type Evidence, type Outcome, ok } from '@idunn/kernel';
import { claimOfBoth, noteClaim } from '../server/claims.ts';
import type { StateDatabase } from './access.ts';
import { literal } from './connection.ts';
import { readRow, refusalOf, stopIf, underRow } from './row.ts';

export async function readClaim(db: StateDatabase, files: LeasePort): Promise<Evidence<OwnerClaim>> {
  const [row, file] = await Promise.all([readRow(db), files.readClaim(db.state)]);
  return claimOfBoth(db.fleet, row?.claim ?? null, file);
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
  return ok(await noteClaim(db.state, files, claim, over));
}
