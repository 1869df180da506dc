import { existsSync } from 'node:fs';
import { lstat, mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { SIDE_FILES } from '@idunn/kernel/state-files';
import { giveTo, letPass, takeBack } from '@idunn/system';
import type { BackupFacts } from '../backups/manifest.ts';
import { runArchiver } from '../backups/run-archiver.ts';
import type { Scratch } from '../backups/scratch.ts';
import { runCopier } from '../copy/run-copier.ts';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';

/** A store, and the file or directory that holds its data outside Idunn. */
export interface ForeignStore {
  readonly id: string;
  readonly kind: 'sqlite' | 'files';
  readonly path: string;
  readonly original: string;
}

export interface OriginalsRequest {
  readonly id: string;
  readonly stores: readonly ForeignStore[];
  /**
   * Whether the program is still writing. If not, the files are copied as bytes, so that SQLite creates no side files
   * beside them.
   */
  readonly isLive: boolean;
  /** A partial file elsewhere, to delete together with the copy. */
  readonly draft?: string;
}

/** Copies the originals into a temporary state root, which exists while `use` runs. */
export async function withOriginals<T>(
  scratch: Scratch,
  { id, stores, isLive, draft }: OriginalsRequest,
  signal: AbortSignal,
  use: (root: string) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  try {
    const place = await scratch.begin(id, draft);
    await letPass(place);
    const root = join(place, 'state');
    await mkdir(root, { mode: 0o700 });
    for (const store of stores) {
      const copy = join(place, `store-${store.id}`, 'copy');
      await copyOriginal(store, isLive, copy, scratch.contextOf(id, signal));
      await mkdir(dirname(join(root, store.path)), { recursive: true, mode: 0o700 });
      await rename(join(copy, basename(store.original)), join(root, store.path));
    }
    return await use(root);
  } catch (error) {
    return refused(refusal('adopt-step-failed', `The data could not be copied: ${messageOf(error)}.`));
  } finally {
    await scratch.end(id);
  }
}

async function copyOriginal(store: ForeignStore, isLive: boolean, to: string, context: CopyContext): Promise<void> {
  const { uid, gid } = await lstat(store.original);
  const stores = [{ id: store.id, kind: store.kind, path: basename(store.original) }];
  const orders = { from: dirname(store.original), to, stores, limitBytes: Number.MAX_SAFE_INTEGER, isKept: true };
  const asBytes = { ...orders, as: 'root', owners: [uid] } as const;
  await mkdir(dirname(to), { mode: 0o700 });
  // SQLite opens files by name, so root reads a live database only as the file's owner.
  const as = isLive && process.geteuid?.() === 0 && uid !== 0 ? { uid, gid, stateGid: null } : null;
  if (as !== null) await giveTo(dirname(to), as);
  let copied = await runCopier(as === null ? (isLive ? orders : asBytes) : { ...orders, as }, context);
  await takeBack(dirname(to));
  // A dynamic user reaches its files only through a mount of its unit.
  if (copied.kind === 'denied' && as !== null) {
    await removeTree(to);
    copied = await runCopier(asBytes, context);
  }
  if (copied.kind === 'no-space' || copied.kind === 'too-large') {
    throw new Error(`${store.original} has ${copied.bytes} bytes, more than is free in ${dirname(to)}`);
  }
  if (copied.kind !== 'copied') throw new Error(copied.because);
  // A changing file is tolerated while the program runs, as during an upload. An encrypted database is complete as a
  // byte copy.
  const loss = copied.losses?.find(({ kind }) => kind !== 'unreadable' && !(isLive && kind === 'changing'));
  if (loss !== undefined) throw new Error(`${dirname(store.original)}/${loss.text}`);
  refuseLog(store, join(to, basename(store.original)));
}

/**
 * Refuses a database whose copy still has a log. A database moves as one file, and Idunn cannot apply the log of an
 * encrypted one.
 */
export function refuseLog({ kind, original }: ForeignStore, copy: string): void {
  if (kind !== 'sqlite' || !SIDE_FILES.some((side) => existsSync(`${copy}${side}`))) return;
  throw new Error(`${original} is encrypted and has a log beside it; name its directory with --store ID=PATH`);
}

/** Packs the copy as a backup, verifies it, and renames it into place. Returns the size of its content. */
export async function packOriginals(
  copy: string,
  { draft, file, facts }: { readonly draft: string; readonly file: string; readonly facts: BackupFacts },
  context: CopyContext,
): Promise<Outcome<number>> {
  await writeFile(draft, '', { flag: 'wx', mode: 0o600 });
  const packed = await runArchiver({ kind: 'pack', copy, file: draft, facts }, context);
  if (!packed.ok) return packed;
  await rename(draft, file);
  syncDirectory(dirname(file));
  return ok(packed.value.contentBytes);
}

/** Runs an empty copy, which takes as long as starting the helper program. */
export const startHelper = (place: string, context: CopyContext): Promise<unknown> =>
  runCopier({ from: place, to: join(place, 'nothing'), stores: [], limitBytes: 0 }, context);
