// Sets the owners and modes of a service's data, so that only the user who holds the lease can write to it.

import { lstatSync } from 'node:fs';
import { chmod, opendir, stat } from 'node:fs/promises';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { entriesOf, type Pinned, pin } from '@idunn/kernel/ownership';
import { limitAccess } from './access-list.ts';
import { isMapped, type RangeOwner } from './id-range.ts';
import type { RunsAs } from './setpriv.ts';
import { isShifted, shiftOwner, shiftOwners } from './shift.ts';
import { type StatePart, walkState } from './state-walk.ts';
import { giveEntries, setOwner } from './tree.ts';

const ROOT = 0;
/** The owner may write, and the workload's group may read. New entries inherit that group. */
const DIRECTORY_MODE = 0o2750;
const CLOSED_TO_ALL_MODE = 0o700;
const PASSABLE_MODE = 0o710;
const FILE_MODE = 0o640;

/**
 * The user from whom root took each store of files. A store's directory is handed over after its entries, so all
 * entries belonged to that user, and a sample is enough to find files that an operator has put there. Without this
 * record, as after a crash, every entry directly in the store is checked.
 */
const takenFrom = new Map<string, number>();
const REMEMBERED_STORES = 10_000;
const SAMPLED_ENTRIES = 256;

/**
 * Makes one user the owner of the state's databases and directories. The previous owner can open nothing more; files
 * that it already has open are fenced by the lease row. Safe to repeat after a crash, because the state root is taken
 * first and handed over last.
 */
export function openState(fullState: StateContract, runs: RunsAs): Promise<Outcome<'open'>> {
  const state = managedPart(fullState, runs.range !== undefined);
  const owner = { uid: runs.uid, gid: groupFor(runs) };
  return attempt(state, async () => {
    if (runs.range !== undefined) await shiftStores(fullState, { ...runs, range: runs.range });
    // A repeated grant must not take access from its holder, even briefly (I7).
    if (await isOpenTo(state, runs)) return 'open' as const;
    await walkState(
      state,
      (entry, part) => (part === 'database' ? undefined : close(state, runs, entry, part)),
      async (entry, part) => {
        if (part === 'files' && !(await ownsEntries(entry, runs))) await giveEntries(entry, owner);
        if (part !== 'lease-file') await setOwner(entry, owner, modeOf(entry));
      },
    );
    return 'open' as const;
  });
}

/**
 * The part of a state whose owners Idunn sets. It has no stores for a container with a range of ids, because those keep
 * the owners and modes that the container gives them.
 */
const managedPart = (state: StateContract, hasRange: boolean): StateContract =>
  hasRange ? { ...state, stores: [] } : state;

/** Brings into the range what was restored, copied in, or written before the service had that range. */
async function shiftStores(state: StateContract, runs: RangeOwner): Promise<void> {
  const shift = async (entry: Pinned, part: StatePart): Promise<void> => {
    if (part === 'files' && !isShifted(entry, runs)) await shiftOwners(entry, runs);
    else if (part !== 'lease-file' && entry.status.ino !== root.ino) shiftOwner(entry, runs);
  };
  const root = await stat(state.root);
  await walkState(state, shift);
}

/**
 * Closes the state by making root the owner of its directories and of the databases that a candidate can reach. With
 * two alternating `users`, it stays closed to one while it is open to the other.
 */
export function closeState(
  fullState: StateContract,
  runs: RunsAs,
  users: readonly number[] = [],
): Promise<Outcome<'closed'>> {
  const state = managedPart(fullState, runs.range !== undefined);
  return attempt(state, async () => {
    await walkState(state, async (entry, part) => {
      if (part === 'database' && state.lease === 'file') return;
      await close(state, runs, entry, part);
      if (users.length > 1) limitAccess(entry, closedMode(state, entry, part), part === 'files' ? users : []);
    });
    if (users.length > 1) await limitUndeclared(state, users);
    return 'closed' as const;
  });
}

/**
 * Lets a candidate read a running incumbent's databases but not write them, whatever modes the incumbent sets (I1). The
 * incumbent stays their owner.
 */
export function letRead(state: StateContract, runs: RunsAs): Promise<Outcome<'readable'>> {
  return attempt(state, async () => {
    const { uid: incumbent } = await stat(state.root);
    await walkState(managedPart(state, runs.range !== undefined || isMapped(incumbent)), async (entry, part) => {
      // The incumbent can still plant files here, so change only those that it owns.
      if (incumbent === runs.uid || entry.status.uid !== incumbent) return;
      await setOwner(entry, { uid: -1, gid: runs.range?.gid ?? groupFor(runs) }, modeOf(entry));
      const isLimited = limitAccess(entry, modeOf(entry), part === 'files' ? [incumbent, runs.uid] : []);
      if (!isLimited && part === 'files') await chmod(entry.path, CLOSED_TO_ALL_MODE);
    });
    if (incumbent !== runs.uid) await limitUndeclared(state, [incumbent, runs.uid]);
    return 'readable' as const;
  });
}

/**
 * Restricts undeclared files too, because a candidate that traverses the state root to its databases can reach them.
 */
async function limitUndeclared(state: StateContract, users: readonly number[]): Promise<void> {
  if (state.lease === 'file') return;
  const declared = new Set<number>();
  const limit = async (directory: Pinned): Promise<void> => {
    for (const name of await entriesOf(directory)) {
      await using entry = await pin(name);
      if (entry === null || entry.status.isSymbolicLink()) continue;
      const { ino, uid, mode } = entry.status;
      if (declared.has(ino) || uid === ROOT || !users.includes(uid)) continue;
      // Block a writable directory entirely: its content may be writable too, and walking it before each start is too
      // slow.
      const isWritableByOthers = entry.status.isDirectory() && (mode & 0o022) !== 0;
      if (!limitAccess(entry, mode, isWritableByOthers ? users : []))
        await chmod(entry.path, mode & (isWritableByOthers ? 0o7700 : 0o7755));
    }
  };
  await walkState(
    state,
    ({ status }) => void declared.add(status.ino),
    (entry, part) => (part === 'directory' ? limit(entry) : undefined),
  );
}

function close(state: StateContract, runs: RunsAs, entry: Pinned, part: StatePart): Promise<void> {
  if (part === 'files' && entry.status.uid !== ROOT) {
    if (takenFrom.size >= REMEMBERED_STORES) takenFrom.clear();
    takenFrom.set(identityOf(entry), entry.status.uid);
  }
  // The container engine mounts the stores as the container's root user, who must be able to pass these directories.
  if (runs.range && part === 'directory') return setOwner(entry, { uid: ROOT, gid: runs.range.gid }, PASSABLE_MODE);
  return setOwner(entry, { uid: ROOT, gid: groupFor(runs) }, closedMode(state, entry, part));
}

/** A file store is closed to all before the grant. Databases that carry the lease row stay readable. */
const closedMode = ({ lease }: StateContract, entry: Pinned, part: StatePart): number =>
  part === 'files' || (part === 'directory' && lease === 'file') ? CLOSED_TO_ALL_MODE : modeOf(entry);

async function isOpenTo(state: StateContract, { uid }: RunsAs): Promise<boolean> {
  const owners: number[] = [];
  await walkState(state, ({ status }, part) => {
    if (part !== 'lease-file') owners.push(status.uid);
  });
  return owners.every((owner) => owner === uid);
}

/** Whether the entries directly in a store belong to the user. Forgets who had the store, as that may now change. */
async function ownsEntries(top: Pinned, { uid }: RunsAs): Promise<boolean> {
  let checksLeft = takenFrom.get(identityOf(top)) === uid ? SAMPLED_ENTRIES : Number.POSITIVE_INFINITY;
  takenFrom.delete(identityOf(top));
  const prefix = Buffer.from(`${top.path}/`);
  // In latin1 each byte of a name is one character.
  for await (const { name } of await opendir(top.path, { encoding: 'latin1', bufferSize: SAMPLED_ENTRIES })) {
    if (lstatSync(Buffer.concat([prefix, Buffer.from(name, 'latin1')])).uid !== uid) return false;
    if (--checksLeft === 0) break;
  }
  return true;
}

const identityOf = ({ status }: Pinned): string => `${status.dev}:${status.ino}:${status.birthtimeMs}`;

const modeOf = ({ status }: Pinned): number => (status.isDirectory() ? DIRECTORY_MODE : FILE_MODE);

const groupFor = ({ gid, stateGid }: RunsAs): number => stateGid ?? gid;

async function attempt<T>({ stateId }: StateContract, act: () => Promise<T>): Promise<Outcome<T>> {
  try {
    return ok(await act());
  } catch (error) {
    return refused(
      refusal('state-not-opened', `The state ${stateId} cannot be given to its workload: ${messageOf(error)}.`),
    );
  }
}
