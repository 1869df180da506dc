import { existsSync } from 'node:fs';
import { mkdir, open, realpath, rename, truncate, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { failed } from '../store/root-snapshot.ts';
import { type BackupDeps, type CopiedState, copyState, type StateCopyRequest } from './copy-state.ts';
import { type BackupFile, bytesOf } from './directory.ts';
import { type BackupManifest, withWarnings } from './manifest.ts';
import { inParts } from './parts/layout.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';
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
 * verified. `onCopied` is called once the rest of the work no longer needs the state's turn.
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
    const { parts } = copied.value;
    // Shared parts change only in the state's turn.
    if (parts === null) onCopied();
    const packed = await pack(scratch, id, copied.value, draft, signal).finally(copied.value.copy.release);
    if (!packed.ok) return packed;

    const file = parts === null ? request.file : inParts(request.file);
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
  scratch: Scratch,
  id: string,
  { facts, parts, isExact, copy: held }: CopiedState,
  draft: string,
  signal: AbortSignal,
): Promise<Outcome<BackupManifest>> {
  // A backup in parts is a directory, so a directory replaces the draft file.
  if (parts !== null) await unlink(draft).then(() => mkdir(draft, { mode: 0o700 }));
  const whole = isExact ? ({ kind: 'pack-exact' } as const) : ({ kind: 'pack' } as const);
  const how = parts === null ? whole : ({ kind: 'pack-changes', ...parts } as const);
  return held.read(signal, async (copy, stop) => {
    // An interrupted attempt may have written a part of the file.
    if (parts === null) await truncate(draft);
    return runArchiver({ ...how, copy, file: draft, facts }, scratch.contextOf(id, stop));
  });
}

const EXISTS = 'it exists, and a backup replaces nothing';

/** Creates the empty draft before any long work. Returns the reason if that fails. */
async function beginDraft({ file, state, shared }: TakeRequest, draft: string): Promise<string | null> {
  if (existsSync(file) || (shared !== undefined && existsSync(inParts(file)))) return EXISTS;
  try {
    const realFile = join(await realpath(dirname(file)), basename(file));
    const root = await realpath(state.root).catch(() => state.root);
    if (realFile.startsWith(`${root}/`)) return 'it would lie inside the data directory';
    await (await open(draft, 'wx', 0o600)).close();
    return null;
  } catch (error) {
    return isErrno(error, 'ENOENT') ? 'its directory does not exist' : messageOf(error);
  }
}

const unwritable = (file: string, because: string): Outcome<never> =>
  refused(refusal('backup-unwritable', `${file} cannot be written: ${because}.`));
