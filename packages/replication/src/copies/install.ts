import { lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { refusal, refused } from '@idunn/kernel';
import type { Copy, Installed, InstallRequest, Mark } from '@idunn/region';
import type { DatabaseCopier } from '../database-copies/driver.ts';
import type { Asides } from './aside.ts';
import { all, must } from './attempt.ts';
import { readMark, readMarkNote, writeMark } from './marks.ts';
import { move } from './moving.ts';
import { makePrivate, readNote, removeNote, writeNote } from './notes.ts';
import { type CopiedStore, databasesOf, type StorePlaces } from './places.ts';
import type { Fetched, StoreCopier } from './store-copier.ts';

export interface InstallDeps {
  readonly databases: DatabaseCopier;
  readonly copierOf: (store: CopiedStore) => StoreCopier;
  readonly asides: Asides;
}

interface Brought extends Fetched {
  readonly store: CopiedStore;
  readonly position: number;
}

/** While this note exists and no mark does, the state root contains only what an install put there. */
export const placingNoteOf = ({ directory }: StorePlaces): string => join(directory, 'placing.json');

/**
 * Installs the source data in the service's state root. The mark is written last, so a partial install never counts
 * (R7).
 */
export async function install(deps: InstallDeps, places: StorePlaces, request: InstallRequest): Promise<Installed> {
  const { databases, asides } = deps;
  const { stamp, copy, marker } = request;
  const local = await readMark(places, databases);
  if (local !== null && (local.stamp === stamp || (marker !== null && local.marker === marker))) {
    const mark = local.stamp === stamp ? local : { ...local, stamp, marker: null };
    if (mark !== local) await writeMark(places, databases, mark);
    await removeNote(placingNoteOf(places));
    return { mark, bytes: bytesOf(places), fetched: false };
  }
  if (copy === null && places.stores.length > 0) {
    const reason = `This machine does not have the data of ${places.service}, and the bucket has no copy of it.`;
    must(refused(refusal('copy-missing', reason)));
  }
  const brought = copy === null ? [] : await bring(deps, places, copy);
  const mark = { stamp, marker: null, release: await releaseOf(deps, brought, request) };
  await all(databasesOf(places).map((store) => databases.release(store, true)));
  const isHalfPlaced = (await readNote(placingNoteOf(places))) !== null && (await readMarkNote(places)) === null;
  await asides.put(places, isHalfPlaced ? 'waste' : 'unknown', stamp);
  await writeNote(placingNoteOf(places), { stamp });
  if (places.root !== null) await makePrivate(places.root);
  for (const { store, path, bytes, position } of brought) {
    // The program had not created this database yet.
    if (store.kind === 'sqlite' && bytes === 0) continue;
    await move({ root: dirname(path), path: basename(path) }, store);
    if (store.kind === 'sqlite') await databases.adopt(store, { stamp: copy?.stamp ?? stamp, position });
  }
  await writeMark(places, databases, mark);
  await removeNote(placingNoteOf(places));
  return { mark, bytes: brought.reduce((sum, { bytes }) => sum + bytes, 0), fetched: true };
}

/** Fetches each store of the copy. A store that the copy lacks is skipped, because a later release added it. */
function bring({ copierOf }: InstallDeps, { stores }: StorePlaces, copy: Copy): Promise<readonly Brought[]> {
  const unknown = Object.keys(copy.positions).filter((id) => !stores.some((store) => store.id === id));
  if (unknown.length > 0) throw new Error(`the copy holds ${unknown.join(', ')}, which the package does not name`);
  const fetches = stores.flatMap((store) => {
    const position = copy.positions[store.id];
    if (position === undefined) return [];
    const fetched = copierOf(store).fetch(store, { stamp: copy.stamp, position });
    return fetched.then((outcome) => ({ ...must(outcome), store, position }));
  });
  return all(fetches);
}

/** The release named in the databases' marks. In a released copy, every database must end with the marker (R5). */
async function releaseOf(
  { databases }: InstallDeps,
  brought: readonly Brought[],
  request: InstallRequest,
): Promise<Mark['release']> {
  const releases = new Set<Mark['release']>();
  for (const { store, path, bytes } of brought) {
    if (store.kind !== 'sqlite' || bytes === 0) continue;
    const row = await databases.readMark({ root: dirname(path), path: basename(path) });
    if (request.released && row?.marker !== request.marker) {
      const reason = `The copy of ${store.id} of ${store.service} does not end with the last write on the old machine.`;
      must(refused(refusal('copy-incomplete', reason)));
    }
    if (row !== null) releases.add(row.release);
  }
  // The releases differ only if the home died as a deployment began. The new program may then have written to one of
  // the databases, so a release other than the requested one takes precedence.
  return [...releases].find((release) => release !== request.release) ?? request.release;
}

const bytesOf = (places: StorePlaces): number =>
  databasesOf(places).reduce(
    (sum, { root, path }) => sum + (lstatSync(join(root, path), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
