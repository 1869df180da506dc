import { chmodSync, lstatSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { OwnerClaim } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, readPlainFileSync, refusal, refused } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES, pinDirectory, RESTORED, RESTORING, SIDE_FILES } from '@idunn/kernel/state-files';
import { LEASE_FILE } from '@idunn/system/user/lease-carriers';
import { outermost } from '../copy/stores.ts';
import { syncDirectory, writeOwnerClaim } from './claim-file.ts';
import { forgetStores } from './marker-file.ts';

/*
 * How a state is replaced. Every step is one rename inside the state root.
 *
 *   1. The caller fills INCOMING with `new/` and the file `id`. The old state is whole.
 *   2. INCOMING becomes RESTORING. From here the only way is forward, and no lease can be read.
 *   3. All old stores move to `old/`, and `new/` becomes `placing/`.
 *   4. All new stores move to their places. So an old store never lies beside a new one.
 *   5. `id` becomes RESTORED, and RESTORING becomes INCOMING again, which the caller removes. The new state is whole.
 */
export const INCOMING = `${OWN_FILES}incoming`;

export interface ExchangeRequest {
  readonly id: string;
  readonly claim: OwnerClaim;
  readonly over: OwnerClaim | null;
  /** Keep the old stores in `replacedIn`, because no backup holds all of them. */
  readonly keepsOld: boolean;
}

export type FinishRequest = Pick<ExchangeRequest, 'id' | 'keepsOld'>;

/** Called after each rename, so that tests can inject a crash. */
export type AfterRename = () => void;

export const isRestoring = ({ root }: StateContract): boolean => isThere(join(root, RESTORING));

export const replacedIn = ({ root }: StateContract, id: string): string => join(root, `${OWN_FILES}replaced-${id}`);

const idIn = (file: string): string | null => readPlainFileSync(file, { limitBytes: 1_024 })?.toString('utf8') ?? null;

/** Finishes a swap if one has begun. Returns whether the state now comes from this request. */
export function finishExchange(state: StateContract, request: FinishRequest, after?: AfterRename): Outcome<boolean> {
  try {
    if (isRestoring(state)) finish(state, request, after);
    return ok(isRestoredBy(state, request.id));
  } catch (error) {
    return refused(refusal('restore-unfinished', `The stores in ${state.root} cannot be moved: ${messageOf(error)}.`));
  }
}

export const isRestoredBy = ({ root }: StateContract, id: string): boolean =>
  lstatSync(join(root, RESTORED), { throwIfNoEntry: false })?.isFile() === true && idIn(join(root, RESTORED)) === id;

/** Claims the state and exchanges its stores for those in INCOMING, which are durable and carry their new rows. */
export function exchange(state: StateContract, request: ExchangeRequest, after?: AfterRename): Outcome<boolean> {
  const claimed = writeOwnerClaim(state, request.claim, request.over);
  if (!claimed.ok) return claimed;
  renameSync(join(state.root, INCOMING), join(state.root, RESTORING));
  after?.();
  return finishExchange(state, request, after);
}

function finish(state: StateContract, request: FinishRequest, after?: AfterRename): void {
  const { root } = state;
  using work = pinDirectory(root, RESTORING);
  if (work === null || work.status.uid !== process.geteuid?.()) throw new Error(`${RESTORING} is not Idunn’s own`);
  syncDirectory(root);
  const inWork = (name: string): string => `${work.path}/${name}`;
  const rename = (from: string, to: string): void => {
    renameSync(from, to);
    for (const directory of new Set([dirname(to), dirname(from)])) syncDirectory(directory);
    after?.();
  };
  if (isThere(inWork('new'))) {
    mkdirSync(inWork('old'), { recursive: true, mode: 0o700 });
    for (const path of pathsOf(state)) move(root, inWork('old'), path, rename);
    rename(inWork('new'), inWork('placing'));
  }
  for (const path of pathsOf(state)) move(inWork('placing'), root, path, rename);
  const id = idIn(inWork('id'));
  if (id !== null) {
    // Keep the old stores of another restore, because nothing is known about its backup.
    const keeps = request.keepsOld || id !== request.id;
    if (keeps && isThere(inWork('old')) && readdirSync(inWork('old')).length > 0) {
      rename(inWork('old'), replacedIn(state, id));
    }
    rename(inWork('id'), join(root, RESTORED));
  }
  forgetStores(root);
  rename(join(root, RESTORING), join(root, INCOMING));
}

/** The paths that move, relative to the state root. */
const pathsOf = ({ stores, lease }: StateContract): readonly string[] =>
  [...outermost(stores), ...(lease === 'file' ? [LEASE_FILE] : [])].flatMap(({ kind, path }) =>
    kind === 'files' ? [path] : ['', ...SIDE_FILES].map((side) => `${path}${side}`),
  );

/** Moves one store if it exists, without following symbolic links. */
function move(from: string, to: string, path: string, rename: (from: string, to: string) => void): void {
  using source = pinDirectory(from, dirname(path));
  using store = source === null ? null : pinSync(`${source.path}/${basename(path)}`);
  if (source === null || store === null) return;
  // Moving a directory to another parent requires write permission on it.
  if (store.status.isDirectory()) chmodSync(store.path, store.status.mode | 0o700);
  using destination = pinDirectory(to, dirname(path), makeDirectory);
  if (destination === null) throw new Error(`the directory of ${path} has gone`);
  rename(`${source.path}/${basename(path)}`, `${destination.path}/${basename(path)}`);
}

function makeDirectory(name: string): SyncPinned | null {
  mkdirSync(name, { mode: 0o700 });
  syncDirectory(dirname(name));
  return pinSync(name);
}
