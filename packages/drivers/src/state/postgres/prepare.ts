import type { LeasePort, LeaseRows } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { isEarlierCopy, lackOf, readMarker, writeMarker } from '../server/marker.ts';
import type { StateDatabase } from './access.ts';
import { disown } from './fence.ts';
import { tryLogin } from './fitness.ts';
import { provision } from './provision.ts';
import { describe, isForeign, readRow, stopIf, underRow } from './row.ts';
import { requireRows, setRow } from './swap.ts';
import { addressOf } from './url.ts';

/** Every start calls this, often while requests wait. So only a new database or address is checked and tried. */
export async function prepare(db: StateDatabase, files: LeasePort): Promise<Outcome<LeaseRows>> {
  const inFile = await files.prepare(db.state);
  if (!inFile.ok) return inFile;
  const marker = await readMarker(db.state);
  if (!marker.ok) return marker;
  const lack = marker.value && lackOf(db.state, describe(db), marker.value, await readRow(db));
  if (lack !== null) return refused(refusal('store-missing', `The store ${db.store.id} is gone: ${lack}.`));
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

/** A build without PostgreSQL moves only the lease file. Its holder and its epoch carry over to the server (I1). */
async function catchUp(db: StateDatabase, inFile: LeaseRows): Promise<Outcome<LeaseRows>> {
  const rows = await requireRows(db);
  const [file] = Object.values(inFile);
  const epoch = rows.ok ? rows.value[db.store.id]?.epoch : undefined;
  if (file === undefined || epoch === undefined || file.epoch <= epoch) return rows;
  // A restore is between its files and its database, and raises the row itself.
  if (file.activation === null && epoch > 0) return rows;
  await underRow(db, stopIf(`held.epoch <> ${epoch} OR ${isForeign(db)}`, 'differs'), setRow(file));
  return requireRows(db);
}

/** Whatever the server holds now becomes the state's database. A missing one is created empty. */
export async function acceptDatabase(db: StateDatabase, files: LeasePort): Promise<Outcome<'written'>> {
  const row = await provision(db);
  if (!row.ok) return row;
  const marker = await readMarker(db.state);
  const known = marker.ok && marker.value?.identity === row.value.identity ? marker.value : null;
  if (known === null || !isEarlierCopy(known, row.value)) return writeMarker(db.state, row.value, known?.tried ?? null);
  // The roles that were open then are open again (P2). Once it has the lease file's epoch, the row also keeps the
  // schema of its data, which `catchUp` would replace.
  const inFile = await files.prepare(db.state);
  if (!inFile.ok) return inFile;
  const disowned = await disown(db, Math.max(known.epoch, ...Object.values(inFile.value).map(({ epoch }) => epoch)));
  return disowned.ok ? writeMarker(db.state, { ...row.value, claim: null }, known.tried) : disowned;
}

/** The database stays where it is, and the roles that the other machine has opened are locked out. */
export async function adopt(
  db: StateDatabase,
  files: Required<Pick<LeasePort, 'adopt'>>,
  least: number,
): Promise<Outcome<LeaseRows>> {
  const inFile = await files.adopt(db.state, least);
  if (!inFile.ok) return inFile;
  const row = await provision(db);
  if (!row.ok) return row;
  const disowned = await disown(db, Math.max(...Object.values(inFile.value).map(({ epoch }) => epoch)));
  const marked = disowned.ok ? await writeMarker(db.state, { ...row.value, claim: null }, null) : disowned;
  return marked.ok ? requireRows(db) : marked;
}
