// Moves what lies in a temporary copy into the state root. Each step is one rename or link, so no crash leaves half a
// file.
import { linkSync, lstatSync, mkdirSync, readdirSync, renameSync, rmdirSync, unlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { isErrno, readPlainFileSync } from '@idunn/kernel';
import { pinSync, removeTree, type SyncPinned } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES, RESTORED, RESTORING } from '@idunn/kernel/state-files';
import { z } from 'zod';
import { syncCopy } from '../../exact/mirror-index.ts';
import { readable } from '../../exact/names.ts';
import { nameIn, pinBelow } from '../../exact/walk.ts';
import { OUTSIDE_AREA } from '../../outside/places.ts';
import { syncDirectory, writeDraft } from '../../sqlite-lease/claim-file.ts';
import type { AfterRename } from '../../sqlite-lease/exchange.ts';
import { readMarker, writeMarker } from '../../sqlite-lease/marker-file.ts';
import { isInside } from '../manifest.ts';
import { isAt } from './ancestors.ts';
import { LEDGER_FILE } from './contents.ts';
import { outsideOf, pinOwn, rawPathIn } from './live.ts';
import { ledgerWith, type ServerImages, serverImagesSchema } from './servers.ts';

/*
 * How a path is replaced, while the service is stopped.
 *
 *   1. The draft has STAGED, and gets SWAP. The live data is untouched.
 *   2. The draft becomes RESTORING, as for a whole restore. Nothing starts on the data now, and no backup copies it.
 *   3. The live paths move to `keptIn`, and STAGED becomes PLACING. So an old log never lies beside a new database.
 *   4. What PLACING has moves to its place, and the ledger learns which images have used the restored servers.
 *   5. RESTORED gets the restore's id, and RESTORING becomes the draft again, which the caller removes.
 *
 * Every later restore first finishes the swap. A whole restore uses other names inside RESTORING, so that of an older
 * Idunn only clears it.
 */
export const STAGED = 'path-staged';
const PLACING = 'path-placing';
const SWAP = 'path-swap.json';
const SWAP_LIMIT_BYTES = 65_536;

const swapSchema = z.object({
  id: z.string().regex(/^[\w-]+$/),
  paths: z.array(z.string().refine(isInside)).readonly(),
  images: serverImagesSchema.optional(),
});
type Swap = z.infer<typeof swapSchema>;

export const draftIn = ({ root }: StateContract, id: string): string => join(root, `${OWN_FILES}draft-${id}`);
export const keptIn = ({ root }: StateContract, id: string): string => join(root, `${OWN_FILES}kept-${id}`);
export const besideIn = ({ root }: StateContract, id: string): string => join(root, `${OWN_FILES}copy-${id}`);

/** Moves each entry of `from` that `to` lacks, and replaces nothing. A program may write to `to` meanwhile. */
function moveMissing(from: SyncPinned, to: SyncPinned, after?: AfterRename): void {
  for (const name of readdirSync(from.path, 'latin1')) {
    const [source, destination] = [nameIn(from, name), nameIn(to, name)];
    using staged = pinSync(source);
    if (staged === null) continue;
    const isDirectory = staged.status.isDirectory();
    if (
      lstatSync(destination, { throwIfNoEntry: false }) === undefined &&
      moveIfFree(source, destination, isDirectory)
    ) {
      after?.();
      continue;
    }
    using live = isDirectory ? pinSync(destination) : null;
    if (live?.status.isDirectory() === true) moveMissing(staged, live, after);
  }
}

/** Returns false if something has taken the name. A rename would replace a file, so a file gets a second name. */
function moveIfFree(source: Buffer, destination: Buffer, isDirectory: boolean): boolean {
  try {
    if (isDirectory) renameSync(source, destination);
    else linkSync(source, destination);
  } catch (error) {
    if (isErrno(error, 'EEXIST', 'ENOTEMPTY', 'ENOTDIR')) return false;
    throw error;
  }
  if (!isDirectory) unlinkSync(source);
  return true;
}

function moveIntoRoot({ root }: Pick<StateContract, 'root'>, tree: string, after?: AfterRename): void {
  using from = pinOwn(tree);
  using to = pinBelow(root, '.');
  if (to === null) throw new Error(`${root} has gone`);
  moveMissing(from, to, after);
  syncCopy(root, null);
}

/** Adds what a temporary copy has to the live data. */
export function addMissing(state: StateContract, id: string): void {
  using draft = pinOwn(draftIn(state, id));
  const staged = `${draft.path}/${STAGED}`;
  const [entry] = isThere(`${staged}/${OUTSIDE_AREA}`) ? readdirSync(`${staged}/${OUTSIDE_AREA}`) : [];
  const source = entry === undefined ? null : outsideOf(state, `${OUTSIDE_AREA}/${entry}`)?.source;
  if (!source) {
    moveIntoRoot(state, staged);
    return;
  }
  // The entry gets the place's own name, so that it is merged with the place.
  const parent = `${draft.path}/${PLACING}`;
  mkdirSync(parent, { mode: 0o700 });
  renameSync(`${staged}/${OUTSIDE_AREA}/${entry}`, `${parent}/${basename(source)}`);
  moveIntoRoot({ root: dirname(source) }, parent);
}

/** Moves those of the paths that exist below `from` into one directory. */
function gather(state: StateContract, from: string, paths: readonly string[], to: SyncPinned, after?: AfterRename) {
  for (const path of paths.map((one) => rawPathIn(state, one))) {
    using parent = pinBelow(from, dirname(path));
    if (parent?.status.isDirectory() !== true) continue;
    const source = nameIn(parent, basename(path));
    if (lstatSync(source, { throwIfNoEntry: false }) === undefined) continue;
    renameSync(source, nameIn(to, basename(path)));
    for (const directory of [to, parent]) syncDirectory(directory.path);
    after?.();
  }
}

/** Moves the paths of a temporary copy into a folder of their own. Returns where the first now lies. */
export function placeBeside(state: StateContract, { id, paths }: Swap): string {
  using draft = pinOwn(draftIn(state, id));
  const folder = `${draft.path}/beside`;
  mkdirSync(folder, { mode: 0o700 });
  using pinned = pinOwn(folder);
  gather(state, `${draft.path}/${STAGED}`, paths, pinned);
  renameSync(folder, besideIn(state, id));
  syncDirectory(state.root);
  return join(besideIn(state, id), readable(basename(rawPathIn(state, paths[0] ?? ''))));
}

/** Steps 1 and 2. Call `finishSwap` next. */
export function beginSwap(state: StateContract, swap: Swap): void {
  using draft = pinOwn(draftIn(state, swap.id));
  writeDraft(`${draft.path}/${SWAP}`, JSON.stringify(swap));
  syncDirectory(draft.path);
  renameSync(draftIn(state, swap.id), join(state.root, RESTORING));
  syncDirectory(state.root);
}

/** The swap that has begun. `null` if there is none, or if a whole restore is at work. */
export function unfinishedSwap({ root }: StateContract): Swap | null {
  if (!isThere(join(root, RESTORING))) return null;
  using work = pinOwn(join(root, RESTORING));
  const text = readPlainFileSync(`${work.path}/${SWAP}`, { limitBytes: SWAP_LIMIT_BYTES });
  return text === null ? null : swapSchema.parse(JSON.parse(text.toString()));
}

/** Steps 3 to 5. It is safe to repeat. */
export function finishSwap(state: StateContract, { id, paths, images = {} }: Swap, after?: AfterRename): void {
  const { root } = state;
  using work = pinOwn(join(root, RESTORING));
  if (isThere(`${work.path}/${STAGED}`)) {
    if (!isThere(keptIn(state, id))) mkdirSync(keptIn(state, id), { mode: 0o700 });
    syncDirectory(root);
    using kept = pinOwn(keptIn(state, id));
    gather(state, root, paths, kept, after);
    if (readdirSync(kept.path).length === 0) rmdirSync(keptIn(state, id));
    renameSync(`${work.path}/${STAGED}`, `${work.path}/${PLACING}`);
    syncDirectory(work.path);
    after?.();
  }
  moveIntoRoot(state, `${work.path}/${PLACING}`, after);
  recordRestoredImages(state, images, `${work.path}/ledger`);
  forgetStoresAt(root, paths);
  writeDraft(`${work.path}/restored`, id);
  renameSync(`${work.path}/restored`, join(root, RESTORED));
  after?.();
  endSwap(state, id);
}

/** Writes these images into the live ledger, by way of the new file `draft`. No container may run meanwhile. */
function recordRestoredImages(state: StateContract, images: ServerImages, draft: string): void {
  if (Object.keys(images).length === 0) return;
  const file = join(state.root, LEDGER_FILE);
  writeDraft(draft, ledgerWith(state, images));
  renameSync(draft, file);
  syncDirectory(dirname(file));
}

/** Finishes a swap that has begun, whichever restore began it. */
export async function finishBegunSwap(state: StateContract): Promise<void> {
  const swap = unfinishedSwap(state);
  if (swap === null) return;
  finishSwap(state, swap);
  await removeTree(draftIn(state, swap.id));
}

/** Gives a swap up if it has moved nothing yet. Returns whether the live data is as it was. */
export function abandonSwap(state: StateContract, id: string): boolean {
  if (unfinishedSwap(state)?.id !== id) return false;
  const kept = keptIn(state, id);
  if (!isThere(join(state.root, RESTORING, STAGED)) || (isThere(kept) && readdirSync(kept).length > 0)) return false;
  if (isThere(kept)) rmdirSync(kept);
  endSwap(state, id);
  return true;
}

function endSwap(state: StateContract, id: string): void {
  renameSync(join(state.root, RESTORING), draftIn(state, id));
  syncDirectory(state.root);
}

/** The marker would take a replaced store for lost data (I15). Its notes about the other stores stay. */
function forgetStoresAt(root: string, paths: readonly string[]): void {
  const marker = readMarker(root);
  if (marker === null) return;
  const others = Object.entries(marker.stores).filter(([store]) => !paths.some((path) => isAt(path, store)));
  writeMarker(root, marker.id, Object.fromEntries(others));
}
