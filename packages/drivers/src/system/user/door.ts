import { chmod, lstat, stat } from 'node:fs/promises';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { entriesOf, type Pinned, pin } from '@idunn/kernel/ownership';
import type { StateContract } from '@idunn/release';
import { messageOf } from '../errors.ts';
import { limitAccess } from './access-list.ts';
import { type StatePart, walkState } from './state-walk.ts';
import { giveEntries, setOwner } from './tree.ts';
import type { RunsAs } from './words.ts';

const ROOT = 0;
/** Owner may write, the workload's group may read; what is made inside belongs to that group. */
const DIRECTORY_MODE = 0o2750;
const CLOSED_TO_ALL_MODE = 0o700;
const FILE_MODE = 0o640;

/**
 * Opens the state to one user: it owns the databases and the directories afterwards. Whoever owned them before opens
 * nothing any more; what it has open stays open, and is the row's to judge. Safe to repeat, and to begin anew after a
 * crash: the state root is taken first and given last.
 */
export function openState(state: StateContract, runs: RunsAs): Promise<Outcome<'open'>> {
  const owner = { uid: runs.uid, gid: groupFor(runs) };
  return attempt(state, async () => {
    // A grant that is repeated takes nothing from its holder, not for a moment (I7).
    if (await isOpenTo(state, runs)) return 'open' as const;
    await walkState(
      state,
      (entry, part) => (part === 'database' ? undefined : close(state, runs, entry, part)),
      async (entry, part) => {
        if (part === 'files' && !(await isGiven(entry, runs))) await giveEntries(entry, owner);
        if (part !== 'lease-file') await setOwner(entry, owner, modeOf(entry));
      },
    );
    return 'open' as const;
  });
}

/**
 * Closes the state: root owns the directories, and the databases that a candidate can reach. Where two `users` take
 * turns, it stays closed to the one when it is opened to the other.
 */
export function closeState(
  state: StateContract,
  runs: RunsAs,
  users: readonly number[] = [],
): Promise<Outcome<'closed'>> {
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
 * Lets a candidate read the databases of an incumbent that lives, and keeps it from writing whatever modes that one
 * gives its files (I1). The incumbent stays their owner.
 */
export function letRead(state: StateContract, runs: RunsAs): Promise<Outcome<'readable'>> {
  return attempt(state, async () => {
    const { uid: incumbent } = await stat(state.root);
    await walkState(state, async (entry, part) => {
      // The incumbent can still put things here: only its own are changed.
      if (incumbent === runs.uid || entry.status.uid !== incumbent) return;
      await setOwner(entry, { uid: -1, gid: groupFor(runs) }, modeOf(entry));
      const isLimited = limitAccess(entry, modeOf(entry), part === 'files' ? [incumbent, runs.uid] : []);
      if (!isLimited && part === 'files') await chmod(entry.path, CLOSED_TO_ALL_MODE);
    });
    if (incumbent !== runs.uid) await limitUndeclared(state, [incumbent, runs.uid]);
    return 'readable' as const;
  });
}

/** A candidate passes the state root to read its databases, and so reaches whatever else a program has made there. */
async function limitUndeclared(state: StateContract, users: readonly number[]): Promise<void> {
  if (state.lease === 'file') return;
  const declared = new Set<number>();
  const limit = async (directory: Pinned): Promise<void> => {
    for (const name of await entriesOf(directory)) {
      await using entry = await pin(name);
      if (entry === null || entry.status.isSymbolicLink()) continue;
      const { ino, uid, mode } = entry.status;
      if (declared.has(ino) || uid === ROOT || !users.includes(uid)) continue;
      // What lies below is as open, and too much to walk before each start.
      const isOpen = entry.status.isDirectory() && (mode & 0o022) !== 0;
      if (!limitAccess(entry, mode, isOpen ? users : [])) await chmod(entry.path, mode & (isOpen ? 0o7700 : 0o7755));
    }
  };
  await walkState(
    state,
    ({ status }) => void declared.add(status.ino),
    (entry, part) => (part === 'directory' ? limit(entry) : undefined),
  );
}

const close = (state: StateContract, runs: RunsAs, entry: Pinned, part: StatePart): Promise<void> =>
  setOwner(entry, { uid: ROOT, gid: groupFor(runs) }, closedMode(state, entry, part));

/** A directory of files is nobody's before the grant; databases that carry the lease row are looked at. */
const closedMode = ({ lease }: StateContract, entry: Pinned, part: StatePart): number =>
  part === 'files' || (part === 'directory' && lease === 'file') ? CLOSED_TO_ALL_MODE : modeOf(entry);

async function isOpenTo(state: StateContract, { uid }: RunsAs): Promise<boolean> {
  const owners: number[] = [];
  await walkState(state, ({ status }, part) => {
    if (part !== 'lease-file') owners.push(status.uid);
  });
  return owners.every((owner) => owner === uid);
}

async function isGiven(top: Pinned, { uid }: RunsAs): Promise<boolean> {
  for (const entry of await entriesOf(top)) if ((await lstat(entry)).uid !== uid) return false;
  return true;
}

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
