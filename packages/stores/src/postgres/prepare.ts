import { type LeasePort, type LeaseRows, stampOfEpoch } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import {
  type DatabaseMarker,
  isEarlierCopy,
  isInAddedServer,
  lackOf,
  readMarker,
  writeMarker,
} from '../server/marker.ts';
import type { StateDatabase } from './access.ts';
import { disown } from './fence.ts';
import { tryLogin } from './fitness.ts';
import { provision } from './provision.ts';
import { describe, isForeign, readRow, refusalOf, type ServerRow, stopIf, underRow } from './row.ts';
import { requireRows, setRow } from './swap.ts';
import { ADD_STAMP } from './tables.ts';
import { addressOf } from './url.ts';

/**
 * Prepares the state's files and database for a start. Requests often wait meanwhile, so the database is provisioned
 * and a login is tested only if the database or its address is new.
 */
export async function prepare(db: StateDatabase, files: LeasePort): Promise<Outcome<LeaseRows>> {
  const inFile = await files.prepare(db.state);
  if (!inFile.ok) return inFile;
  const marker = await readMarker(db.state);
  if (!marker.ok) return marker;
  const serverRow = marker.value && (await readRow(db));
  if (hasMovedOn(marker.value, serverRow)) return refusalOf(db, 'superseded');
  const lack = marker.value && lackOf(db.state, describe(db), marker.value, serverRow);
  if (lack !== null) return storeMissing(db, lack);

  const address = db.store.pooler ?? addressOf(db.admin);
  if (marker.value?.tried !== address) {
    const row = await provision(db);
    if (!row.ok) return row;
    const tried = await tryLogin(db);
    const marked = tried.ok ? await writeMarker(db.state, row.value, address) : tried;
    if (!marked.ok) return marked;
  }
  return catchUp(db, inFile.value);
}

const storeMissing = ({ store }: StateDatabase, lack: string): Outcome<never> =>
  refused(
    refusal('store-missing', `The store ${store.id} is gone: ${lack}.`, {
      remedy:
        'Put the database back, or run idunn restore SERVICE --from BACKUP. ' +
        'To go on with what the server holds now, even if that is nothing, run idunn up SERVICE --new-state.',
    }),
  );

/** Whether a later home of the region has adopted the marker's database. */
export const hasMovedOn = (marker: DatabaseMarker | null, row: ServerRow | null): boolean =>
  marker !== null && row?.identity === marker.identity && row.stamp > (marker.stamp ?? 0);

/**
 * Updates the server's lease row if the lease file is ahead of it. That happens because a build without PostgreSQL
 * moves only the lease file. The file's holder and epoch are copied to the server (I1).
 */
async function catchUp(db: StateDatabase, inFile: LeaseRows): Promise<Outcome<LeaseRows>> {
  const rows = await requireRows(db);
  const [file] = Object.values(inFile);
  const epoch = rows.ok ? rows.value[db.store.id]?.epoch : undefined;
  if (file === undefined || epoch === undefined || file.epoch <= epoch) return rows;
  // A restore has replaced the files but not yet the database. That restore raises the row's epoch itself.
  if (file.activation === null && epoch > 0) return rows;
  await underRow(db, stopIf(`held.epoch <> ${epoch} OR ${isForeign(db)}`, 'differs'), setRow(file));
  return requireRows(db);
}

/**
 * Accepts whatever the server holds now as the state's database, and creates an empty database if there is none. If a
 * later home of the region has adopted the database, this refuses unless `marking` is `anew`.
 */
export async function acceptDatabase(
  db: StateDatabase,
  files: LeasePort,
  marking: 'accept' | 'anew',
): Promise<Outcome<'written'>> {
  const row = await provision(db);
  if (!row.ok) return row;
  const marker = await readMarker(db.state);
  const known = marker.ok && marker.value?.identity === row.value.identity ? marker.value : null;
  if (hasMovedOn(known, row.value)) {
    return marking === 'anew' ? writeMarker(db.state, row.value, null) : refusalOf(db, 'superseded');
  }
  if (known === null || !isEarlierCopy(known, row.value)) return writeMarker(db.state, row.value, known?.tried ?? null);

  // The database is an earlier copy, so the roles that were open at that time are open again, and must be locked (P2).
  // The row also gets the lease file's epoch, because `catchUp` would otherwise replace the schema that the row
  // records.
  const inFile = await files.prepare(db.state);
  if (!inFile.ok) return inFile;
  const disowned = await disown(db, Math.max(known.epoch, ...Object.values(inFile.value).map(({ epoch }) => epoch)));
  return disowned.ok ? writeMarker(db.state, { ...row.value, claim: null }, known.tried) : disowned;
}

/**
 * Takes over the database from another machine of the region, without moving it. One commit gives the lease row the
 * stamp of the epoch `least`, and locks the other machine's roles (R2). The marker is written first, so that no later
 * start creates an empty database in place of a missing one (I15).
 */
export async function adopt(
  db: StateDatabase,
  files: Required<Pick<LeasePort, 'adopt'>>,
  least: number,
): Promise<Outcome<LeaseRows>> {
  const inFile = await files.adopt(db.state, least);
  if (!inFile.ok) return inFile;
  const before = await readMarker(db.state);
  const remedy = 'Make that file readable. Or check that the server has the latest data, and delete the file.';
  if (!before.ok) return refused({ ...before.refusal, remedy });

  const row = await readRow(db);
  // Only the old marker shows that the server has gone back in time, so it stays until an operator decides (I15).
  // An added server goes back with each failover, and the region reports that loss (R8).
  const known = isInAddedServer(db.store) || hasMovedOn(before.value, row) ? null : before.value;
  const rewound = known && row && isEarlierCopy(known, row) ? lackOf(db.state, describe(db), known, row) : null;
  if (rewound !== null) return storeMissing(db, rewound);

  const marker = { identity: row?.identity ?? 'none', claim: null, stamp: stampOfEpoch(least) };
  const marked = await writeMarker(db.state, marker, null);
  if (!marked.ok) return marked;
  const lack = lackOf(db.state, describe(db), { ...marker, epoch: 0 }, row);
  if (lack !== null) return storeMissing(db, lack);

  await db.session.query(ADD_STAMP);
  const disowned = await disown(db, Math.max(...Object.values(inFile.value).map(({ epoch }) => epoch)), marker.stamp);
  return disowned.ok ? requireRows(db) : disowned;
}
