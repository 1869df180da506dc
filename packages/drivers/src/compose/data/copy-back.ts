// Restores a snapshot that is not packed yet by copying it back. The copy goes beside the data, which is then kept as a
// backup. If the disk has no room for that, the undo of a deployment writes over the data instead.
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { grantIdOf, type Replaced, type ReplaceRequest } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused, replaceFile, syncToDisk } from '@idunn/kernel';
import { isThere, OWN_FILES } from '@idunn/kernel/state-files';
import {
  backupAt,
  isRestoredBy,
  isRestoring,
  LINKED_TREE,
  replacedIn,
  restoringOnly,
  runArchiver,
  stateOf,
} from '@idunn/stores';
import { INDEX_FILE } from '@idunn/stores/exact';
import { isDirectory, readIfThere, unlinkIfThere } from '@idunn/system/files';
import { dataDirectory } from '../names.ts';
import { type CopierSetting, runDataCopier } from './orders.ts';
import { isUnpacked, packingJobs } from './packing.ts';
import { notCopied } from './refusals.ts';
import type { ProjectStore } from './store.ts';

/**
 * Names the undo that writes over the data. Its exchange moves only the lease file, so a later daemon must finish that
 * exchange in the same way.
 */
const inPlaceMark = ({ root }: StateContract): string => join(root, `${OWN_FILES}undone-in-place`);

/** Replaces the data with any backup. Every container must be stopped. It is safe to repeat after a crash. */
export async function replaceFromBackup(
  store: ProjectStore,
  request: ReplaceRequest,
  signal: AbortSignal,
): Promise<Outcome<Replaced>> {
  const [{ backup }, { id }, state] = [store.deps, request, stateOf(request.plan)];
  const hasExchangeBegun = (): boolean => isRestoring(state) || isRestoredBy(state, id);
  if ((await readIfThere(inPlaceMark(state))) === id) {
    if (hasExchangeBegun()) return replaceLease(store, request, signal);
    await unlinkIfThere(inPlaceMark(state));
    await syncToDisk(state.root);
  }

  const how = { store, request, signal };
  const quickly = (root: string) =>
    onUnpacked(store, request, (copy) => copyBack(how, copy, { to: dataDirectory({ root }) }));
  // A backup that was packed since may have the linked files in its archives. The engine retries, and then reads those.
  const addLinked = async (to: string) =>
    (await onUnpacked(store, request, (copy) => linkBack(how, copy, { to, setAside: replacedIn(state, id) }))) ??
    refused(refusal('restore-unfinished', `${request.file} was packed meanwhile, so its restore starts again.`));
  const replaced = await backup.replace({ ...request, quickly, addLinked }, signal);
  // Nobody has written to the data of a failed deployment (P6), so nothing is lost with it.
  const isUndo = (await unpackedJob(store, request))?.takenBy === grantIdOf(id);
  if (replaced.ok || !isUndo || signal.aborted || hasExchangeBegun()) return replaced;
  if (replaced.refusal.code !== 'backup-no-space' && replaced.refusal.code !== 'restore-failed') return replaced;

  // The copy comes before any other write, because it frees what the failed migration has filled. The service is down,
  // so nothing else needs the rest of the disk.
  const over = { to: dataDirectory(state), isDurable: true, spareBytes: 0, outside: 'kept' } as const;
  const overwrite = async (copy: string) => {
    const copied = await copyBack(how, copy, over);
    return copied.ok ? linkBack(how, copy, { to: over.to }) : copied;
  };
  const linked = (await backup.inTurn(state.root, () => onUnpacked(store, request, overwrite))) ?? replaced;
  if (!linked.ok) return linked;
  const marked = await replaceFile(inPlaceMark(state), id);
  // The data is the snapshot's already, so the engine must try again, and not give the undo up.
  if (marked.kind !== 'durable')
    return refused(refusal('restore-unfinished', `The undo cannot be recorded in ${state.root}: ${marked.because}.`));
  const finished = await replaceLease(store, request, signal);
  return finished.ok && linked.value.length > 0 ? ok({ ...finished.value, warnings: linked.value }) : finished;
}

/** Gives the data that a restore has set aside its own files. Call it before anything starts on the restored data. */
export async function unshareSetAside(
  store: ProjectStore,
  request: ReplaceRequest,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const [{ id, file }, state] = [request, stateOf(request.plan)];
  const places = { stateRoot: state.root, setAside: replacedIn(state, id) };
  const unshare = (from: { root: string } | { backup: string }) =>
    runArchiver({ kind: 'unshare-set-aside', from, ...places }, store.deps.backup.scratch.contextOf(id, signal));
  const ofUnpacked = await onUnpacked(store, request, (root) => unshare({ root }));
  // Only a backup in parts is a directory.
  const hasLinks = isDirectory(file) && isThere(join(file, LINKED_TREE));
  return ofUnpacked ?? (hasLinks ? unshare({ backup: file }) : ok(null));
}

/** Finishes an undo whose data is in place already. */
function replaceLease(
  { deps }: ProjectStore,
  request: ReplaceRequest,
  signal: AbortSignal,
): Promise<Outcome<Replaced>> {
  const quickly = async (root: string): Promise<Outcome<unknown>> => ok(await mkdir(root, { mode: 0o700 }));
  return deps.backup.replace({ ...request, digest: restoringOnly('database', request.digest), quickly }, signal);
}

async function unpackedJob({ deps }: ProjectStore, { plan, file, digest }: ReplaceRequest) {
  const manifest = (await backupAt(file).catch(() => null))?.manifest;
  if (manifest?.digest !== digest || !isUnpacked(manifest)) return undefined;
  return (await packingJobs(deps.context, plan.target)).find((job) => job.file === file);
}

/**
 * Runs `work` on the plain copy of a backup, which is not packed meanwhile. Returns `null` for a backup that is packed.
 */
async function onUnpacked<T>(
  store: ProjectStore,
  request: ReplaceRequest,
  work: (copy: string) => Promise<T>,
): Promise<T | null> {
  const job = await unpackedJob(store, request);
  if (job === undefined) return null;
  // The packing may have ended between its last step and the removal of its job.
  return store.holds.interruptJob(job, async ({ copy }) => ((await unpackedJob(store, request)) ? work(copy) : null));
}

interface CopyBack {
  readonly store: ProjectStore;
  readonly request: ReplaceRequest;
  readonly signal: AbortSignal;
}

/** Copies all but the linked files. */
async function copyBack(
  { store, request, signal }: CopyBack,
  copy: string,
  how: Pick<CopierSetting, 'to' | 'isDurable' | 'spareBytes' | 'outside'>,
): Promise<Outcome<unknown>> {
  const { context, backup } = store.deps;
  const paths = { ...how, from: dataDirectory({ root: copy }), index: null, leavesLinked: true };
  const setting = { ...paths, socket: context.engine.socket, containers: [], daemon: process.pid };
  const answer = await runDataCopier({ kind: 'approach', ...setting }, backup.scratch.contextOf(request.id, signal));
  return answer.kind === 'copied' ? ok(null) : notCopied({ target: request.plan.target, to: how.to }, answer);
}

/** Adds the linked files that `copyBack` has left out, and returns warnings. */
async function linkBack(
  { store, request, signal }: CopyBack,
  copy: string,
  how: Readonly<{ to: string; setAside?: string }>,
): Promise<Outcome<readonly string[]>> {
  if (!isThere(join(copy, INDEX_FILE))) return ok([]);
  const context = store.deps.backup.scratch.contextOf(request.id, signal);
  return runArchiver(
    { kind: 'place-linked', from: { root: copy }, stateRoot: stateOf(request.plan).root, ...how },
    context,
  );
}
