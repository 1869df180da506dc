import { existsSync } from 'node:fs';
import { mkdir, realpath, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork, type CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { failed } from '../store/root-snapshot.ts';
import { type BackupDeps, type CopiedState, copyState, type StateCopyRequest } from './copy-state.ts';
import { type BackupFile, bytesOf } from './directory.ts';
import { type BackupManifest, withWarnings } from './manifest.ts';
import { inParts } from './parts/layout.ts';
import { dropUnfinishedParts } from './parts/unfinished.ts';
import { runArchiver } from './run-archiver.ts';
import { obstaclesTo } from './warnings.ts';

/** Whether the backup is known to hold every byte of its stores. */
export const isComplete = ({ manifest }: BackupFile): boolean =>
  manifest.unverified !== true && (manifest.losses ?? manifest.flaws).length === 0;

export interface TakeRequest extends StateCopyRequest {
  /** A new file in a directory that exists. */
  readonly file: string;
}

/**
 * Copies and packs a state while its program may write. The file gets its final name only after it was read back and
 * verified. `onCopied` is called once the rest of the work no longer needs the state's lock.
 */
export async function takeBackup(
  deps: BackupDeps,
  request: TakeRequest,
  signal: AbortSignal,
  onCopied: () => void = () => {},
): Promise<Outcome<BackupFile>> {
  const { scratch } = deps;
  const { id } = request;
  const draft = join(dirname(request.file), `.${id}.partial`);
  try {
    await scratch.begin(id, draft);
    const whyUnwritable = await beginDraft(request, draft);
    if (whyUnwritable !== null) return unwritable(request.file, whyUnwritable);
    await backgroundWork.getStore()?.addDisk(dirname(draft));

    const copied = await copyState(deps, request, signal);
    if (!copied.ok) return copied;
    await using copy = copied.value.copy;
    const { parts, isExact, shared } = copied.value;
    // These shared parts change only under the state's lock. A project's parts have a lock of their own.
    if (parts === null) onCopied();
    const isInParts = parts !== null || (isExact && shared !== undefined);
    const packed = await copy.read(signal, async (directory, stop) => {
      // A backup in parts is a directory. An interrupted attempt may have written a part of the temporary backup.
      await removeTree(draft);
      await (isInParts ? mkdir(draft, { mode: 0o700 }) : createEmpty(draft));
      return pack(copied.value, { copy: directory, file: draft }, scratch.contextOf(id, stop));
    });
    if (!packed.ok) return packed;

    const file = isInParts ? inParts(request.file) : request.file;
    if (existsSync(file)) return unwritable(file, EXISTS);
    await rename(draft, file);
    syncDirectory(dirname(file));
    const manifest = withWarnings(packed.value, await obstaclesTo(deps, request, packed.value));
    return ok({ file, bytes: await bytesOf(file), manifest });
  } catch (error) {
    return failed(request, messageOf(error));
  } finally {
    await scratch.end(id);
  }
}

async function pack(
  { facts, parts, isExact, shared }: CopiedState,
  { copy, file }: Readonly<{ copy: string; file: string }>,
  context: CopyContext,
): Promise<Outcome<BackupManifest>> {
  if (parts !== null) return runArchiver({ kind: 'pack-changes', ...parts, copy, file, facts }, context);
  if (!isExact || shared === undefined)
    return runArchiver({ kind: isExact ? 'pack-exact' : 'pack', copy, file, facts }, context);
  const orders = { root: copy, file, facts, shared, renewsParts: true };
  const packed = await runArchiver({ kind: 'pack-exact-parts', ...orders }, context);
  if (!packed.ok) await dropUnfinishedParts(orders);
  return packed;
}

const createEmpty = (file: string): Promise<void> => writeFile(file, '', { flag: 'wx', mode: 0o600 });

const EXISTS = 'it exists, and a backup replaces nothing';

/** Creates the empty temporary backup before any long work. Returns the reason if that fails. */
async function beginDraft({ file, state, shared }: TakeRequest, draft: string): Promise<string | null> {
  if (existsSync(file) || (shared !== undefined && existsSync(inParts(file)))) return EXISTS;
  try {
    const realFile = join(await realpath(dirname(file)), basename(file));
    const root = await realpath(state.root).catch(() => state.root);
    if (realFile.startsWith(`${root}/`)) return 'it would lie inside the data directory';
    await createEmpty(draft);
    return null;
  } catch (error) {
    return isErrno(error, 'ENOENT') ? 'its directory does not exist' : messageOf(error);
  }
}

const unwritable = (file: string, because: string): Outcome<never> =>
  refused(refusal('backup-unwritable', `${file} cannot be written: ${because}.`));
