import { access, chmod, constants, lstat, mkdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { pin, removeTree } from '@idunn/kernel/ownership';
import { outputOf } from '@idunn/kernel/programs';
import { isThere, SIDE_FILES } from '@idunn/kernel/state-files';
import { giveEntries } from '@idunn/system';
import { runCopier } from '../copy/run-copier.ts';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { type ForeignStore, refuseLog } from './originals.ts';

export interface ReturnRequest {
  /** The id of this operation, which stays the same across retries. */
  readonly id: string;
  /** The state root. No program may be writing to it. */
  readonly root: string;
  readonly stores: readonly ForeignStore[];
  /** The users of the target. */
  readonly owners: readonly number[];
}

/** Why this process could not put a store back in the place of its original; `null` if it could. */
export async function whyNoWayBack({ original }: ForeignStore): Promise<Refusal | null> {
  const parent = dirname(original);
  try {
    await access(parent, constants.W_OK | constants.X_OK);
    const originalStatus = await lstat(original);
    const folder = await lstat(parent);
    if (originalStatus.isDirectory() && originalStatus.dev !== folder.dev) {
      const remedy = 'Name the databases and directories inside it with --store ID=PATH.';
      return refusal('adopt-unsupported', `${original} is a mount point, so it could not be replaced.`, { remedy });
    }
    const uid = process.geteuid?.();
    if (uid === 0 || uid === originalStatus.uid) return null;
    return refusal('adopt-not-permitted', `${original} belongs to another user than the daemon’s.`);
  } catch (error) {
    return refusal('adopt-not-permitted', `The daemon could not put ${original} back: ${messageOf(error)}.`);
  }
}

/**
 * Replaces the originals with verified copies of the stores, and keeps the originals beside them. Neither side is in
 * use until this returns, so after a crash it can simply run again. `after` is called after each rename.
 */
export async function returnStores(
  request: ReturnRequest,
  context: CopyContext,
  after: () => void = () => {},
): Promise<Outcome<readonly string[]>> {
  const { id, stores } = request;
  try {
    for (const store of stores) await stage(request, store, context);
    for (const store of stores) await exchange(store, id, after);
    return ok(stores.map((store) => asideDirectory(store, id)));
  } catch (error) {
    return refused(refusal('adopt-step-failed', `The data could not be brought back: ${messageOf(error)}.`));
  } finally {
    for (const store of stores) await removeTree(draftDirectory(store));
  }
}

const draftDirectory = ({ original }: ForeignStore): string => `${original}.idunn-incoming`;
const asideDirectory = ({ original }: ForeignStore, id: string): string => `${original}.before-${id}`;

/** Makes a temporary copy of a store beside its original, with the original's owner and mode. */
async function stage({ id, root, owners }: ReturnRequest, store: ForeignStore, context: CopyContext): Promise<void> {
  const draft = draftDirectory(store);
  // An earlier attempt may have moved the original aside already.
  const movedOriginal = join(asideDirectory(store, id), basename(store.original));
  const { uid, gid, mode } = await lstat(isThere(movedOriginal) ? movedOriginal : store.original);
  await removeTree(draft);
  await mkdir(draft, { mode: 0o700 });

  const to = join(draft, 'copy');
  const { original: _, ...declared } = store;
  const orders = { from: root, to, stores: [declared], limitBytes: Number.MAX_SAFE_INTEGER, isKept: true };
  const copied = await runCopier({ ...orders, as: 'root', owners: [...owners, uid] }, context);
  if (copied.kind === 'no-space' || copied.kind === 'too-large') {
    throw new Error(`it has ${copied.bytes} bytes, more than is free in ${dirname(draft)}`);
  }
  if (copied.kind !== 'copied') throw new Error(copied.because);
  const loss = copied.losses?.find(({ kind }) => kind !== 'unreadable');
  if (loss !== undefined) throw new Error(`${root}/${loss.text}`);
  refuseLog(store, join(to, store.path));

  await using top = await pin(to);
  if (top !== null && process.geteuid?.() === 0) await giveEntries(top, { uid, gid });
  await chmod(join(to, store.path), mode);
  await outputOf('sync', ['-f', draft], { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
}

/**
 * Moves the original aside, and the temporary copy into its place. The original's WAL goes before the temporary copy
 * arrives, because SQLite would apply it to the new database.
 */
async function exchange(store: ForeignStore, id: string, after: () => void): Promise<void> {
  const { kind, original, path } = store;
  const asidePath = asideDirectory(store, id);
  await mkdir(asidePath, { recursive: true, mode: 0o700 });
  await using aside = await pin(asidePath);
  if (aside?.status.isDirectory() !== true || aside.status.uid !== process.geteuid?.()) {
    throw new Error(`${asidePath} is not Idunn’s own`);
  }

  for (const file of ['', ...(kind === 'sqlite' ? SIDE_FILES : [])].map((side) => `${original}${side}`)) {
    if (!isThere(file)) continue;
    const destination = `${aside.path}/${basename(file)}`;
    // If the original was already moved aside, this file is a copy from an earlier attempt.
    await (isThere(destination) ? removeTree(file) : rename(file, destination));
    after();
  }

  for (const folder of [asidePath, dirname(original)]) syncDirectory(folder);
  await rename(join(draftDirectory(store), 'copy', path), original);
  syncDirectory(dirname(original));
  after();
}
