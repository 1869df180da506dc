// Makes and removes the throwaway copy of a state on which a rehearsal runs.

import { statSync } from 'node:fs';
import { access, constants, lstat, readlink, realpath, statfs, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { DEFAULT_COPY_LIMIT_BYTES, type LaunchContract, type StateContract } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { hasFileSystem, SHARING_BLOCKS } from '@idunn/kernel/trees';
import { giveTo, letPass } from '@idunn/system';
import { makeDirectory, removeEmpty } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { TrialOrders } from '../copy-orders.ts';
import { makeCopy } from '../make-copy.ts';
import type { OverlayUse } from './fallback.ts';
import { type ConfinedBy, mayOverlay, mountsBelow, type OverlaidCopy, unmountBelow } from './overlays.ts';

/** The name of the directory beside a state root that holds the copies which share its blocks. */
const COPIES_DIRECTORY = '.idunn-rehearsals';
/** A link to such a copy. It is made first, so that the next daemon finds the copy (I6). */
const LINK = 'elsewhere';

export interface TrialRequest {
  readonly target: string;
  readonly state: StateContract;
  readonly launch: LaunchContract;
  readonly limitBytes: number;
  readonly confinement: ConfinedBy;
  readonly overlayUse: OverlayUse;
  /** The user that will run on the copy; `null` for the daemon's own. */
  readonly runs: RunsAs | null;
  /** Keep the links that lead out of the stores. */
  readonly keepsLinks?: boolean;
  /** A directory of this rehearsal alone. Call `removeTrialCopy` before it is removed. */
  readonly directory: string;
}

export interface TrialCopy extends OverlaidCopy {
  readonly bytes: number;
  /** Tells the operator what the copy lacks. */
  readonly warnings: readonly string[];
}

/** Makes a copy and tries something on it. A refusal says what the copy lacked. */
export async function onTrialCopy<T>(
  request: TrialRequest,
  context: CopyContext,
  attempt: (copy: TrialCopy) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const copy = await makeTrialCopy(request, context);
  if (!copy.ok) return copy;
  if (copy.value.overlays.length > 0) request.overlayUse.note();
  const outcome = await attempt({ ...copy.value, onMountFailure: request.overlayUse.onMountFailure });
  return outcome.ok ? outcome : refused(withWarnings(outcome.refusal, copy.value));
}

const withWarnings = (why: Refusal, { warnings }: TrialCopy): Refusal => ({
  ...why,
  remedy: [why.remedy, ...warnings].join(' '),
});

async function makeTrialCopy(request: TrialRequest, context: CopyContext): Promise<Outcome<TrialCopy>> {
  const { target, state, launch, limitBytes, keepsLinks = false } = request;
  const path = join(await placeFor(request), 'state');
  const trial = { isLimitStrict: limitBytes !== DEFAULT_COPY_LIMIT_BYTES, keepsLinks, ...overlayFor(request) };
  const copied = await makeCopy({ state, launch, limitBytes, trial }, path, context);

  const failed = (because: string): Outcome<never> =>
    refused(refusal('rehearsal-failed', `The rehearsal of ${target} failed: ${because}.`));
  if (context.signal.aborted) return failed('it was withdrawn');
  switch (copied.kind) {
    case 'too-large': {
      const why = `The state of ${target} has ${copied.bytes} bytes or more; a copy may have ${limitBytes}.`;
      return refused(refusal('rehearsal-too-large', why));
    }
    case 'no-space': {
      const why = `A copy of the state of ${target} needs at least ${copied.bytes} bytes`;
      return refused(refusal('rehearsal-no-space', `${why}; ${copied.freeBytes} are free in ${request.directory}.`));
    }
    case 'denied':
    case 'failed':
      return failed(`its state could not be copied: ${copied.because}`);
    case 'copied': {
      const { bytes, overlays = [], leftOut } = copied;
      if (request.runs !== null) await giveTo(path, request.runs);
      for (const ancestor of [dirname(path), dirname(dirname(path))]) await letPass(ancestor);
      return ok({ path, live: state.root, overlays, bytes, warnings: warningsOf(leftOut) });
    }
  }
}

const NAMED_STORES = 5;
const RISK = 'On all the data, a migration may fail, and the pause may be much longer than expected.';
const REMEDY =
  'To rehearse on all of it, raise copy_limit_bytes under [rehearsal] in the binding, and check the free disk space.';

function warningsOf(leftOut: readonly string[] = []): readonly string[] {
  if (leftOut.length === 0) return [];
  const listed = [...leftOut.slice(0, NAMED_STORES), ...(leftOut.length > NAMED_STORES ? ['and so on'] : [])];
  const summary = `The data is too large to copy, so the rehearsal ran on a part of it: ${listed.join('; ')}.`;
  return [`${summary} ${RISK} ${REMEDY}`];
}

function overlayFor({ state, confinement, overlayUse, runs }: TrialRequest): Pick<TrialOrders, 'overlay'> {
  if (!overlayUse.isAllowed || !mayOverlay(confinement)) return {};
  // An overlay does not show what is mounted inside its store, so a store with such a mount gets no overlay.
  const withoutMounts = state.stores.filter(
    ({ kind, path }) => kind === 'files' && !mountsBelow(join(state.root, path))[0],
  );

  // `owner` is the prefix that each file's `UID:GID:` must have, and an empty one accepts any file. A daemon that is
  // not root must own the files, because its user namespace knows only its own user and group.
  const daemonOwner = process.getuid?.() === 0 ? '' : `${process.getuid?.()}:${process.getgid?.()}:`;
  const isInRange = runs?.range !== undefined && statSync(state.root, { throwIfNoEntry: false })?.gid === runs.gid;
  const owner = runs === null ? daemonOwner : isInRange ? '' : `${runs.uid}:`;
  return { overlay: { stores: withoutMounts.map(({ path }) => path), owner } };
}

/**
 * Chooses the directory for a copy. Blocks are shared only within one file system, so the copy lies beside a state that
 * has such a disk of its own.
 */
async function placeFor({ directory, state }: TrialRequest): Promise<string> {
  await makeDirectory(directory);
  for (const ancestor of [dirname(directory), directory]) await letPass(ancestor);
  const parent = await sharingParentOf(state.root, directory).catch(() => null);
  if (parent === null) return join(directory, 'copy');
  const place = join(parent, COPIES_DIRECTORY, basename(directory));
  await symlink(place, join(directory, LINK));
  await makeDirectory(place);
  return place;
}

/** The parent of the state root if the copy should lie there, or else `null`. Throws if Idunn cannot write there. */
async function sharingParentOf(stateRoot: string, directory: string): Promise<string | null> {
  const root = await realpath(stateRoot);
  if (!hasFileSystem(await statfs(root), SHARING_BLOCKS)) return null;

  const rootStatus = await lstat(root);
  const parentStatus = await lstat(dirname(root));
  const scratchStatus = await lstat(directory);
  // Another user who may write there could replace the copy with a link.
  const isTrusted = parentStatus.uid === process.getuid?.() && (parentStatus.mode & 0o022) === 0;
  if (rootStatus.dev === scratchStatus.dev || rootStatus.dev !== parentStatus.dev || !isTrusted) return null;
  await access(dirname(root), constants.W_OK);
  return dirname(root);
}

/** Removes the copy that belongs to a directory, wherever it lies. Call it only when no program runs on it. */
export async function removeTrialCopy(directory: string): Promise<void> {
  const linkedPlace = await readlink(join(directory, LINK)).catch(() => null);
  const place = linkedPlace ?? join(directory, 'copy');
  // Delete nothing if the link leads to a path that `placeFor` would not have chosen.
  if (linkedPlace !== null && place !== join(dirname(dirname(place)), COPIES_DIRECTORY, basename(directory))) return;
  unmountBelow(place);
  await removeTree(place);
  if (linkedPlace === null) return;
  await removeEmpty(dirname(linkedPlace));
  await removeTree(join(directory, LINK));
}
