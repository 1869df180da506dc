// Maps a container's user and group ids to ids of the machine. "Ranges of ids" in the README explains the numbers.
import { statSync } from 'node:fs';
import { containerOf, type LaunchContract, type WorkloadIdentity } from '@idunn/config';
import { type FileOwner, readOwnIfThere } from '../files.ts';
import type { IdRange, RunsAs } from './setpriv.ts';

export const RANGE_IDS = 65_536;
const FIRST = 0x4000_0000;
const END = 0x8000_0000;
/** The first id of the range for files that no container uses, such as those of an unpacked backup. */
export const RESTING = 0x7ffe_0000;
/** The highest uid that can have a range. A service's range is computed from its uid, which no other service shares. */
export const HIGHEST_USER = (RESTING - FIRST) / RANGE_IDS - 1;
export const firstIdOf = (user: number): number => FIRST + user * RANGE_IDS;
export const isMapped = (id: number): boolean => id >= FIRST && id < END;

/** A plan never contains a range. The machine adds one to the identity of an image that runs as its own users. */
export type RangedIdentity = WorkloadIdentity & { readonly range?: IdRange };
export const rangeOf = ({ identity }: { readonly identity?: RangedIdentity }): IdRange | undefined => identity?.range;

export type SubordinateIds = readonly (readonly [first: number, count: number])[];

export const subordinateIds = (file: '/etc/subuid' | '/etc/subgid'): SubordinateIds =>
  [...(readOwnIfThere(file) ?? '').matchAll(/^[^#:\n]+:(\d+):(\d+)/gm)].map(([, first, count]) => [
    Number(first),
    Number(count),
  ]);

/**
 * Converts an id of the machine to the id that a container sees. The id may be in a range of Idunn, in a subordinate
 * range of Docker, or unmapped.
 */
export function idInside(id: number, subordinate: () => SubordinateIds): number {
  if (id < RANGE_IDS || isMapped(id)) return id % RANGE_IDS;
  const firsts = subordinate().flatMap(([first, count]) => (id >= first && id < first + count ? first : []));
  return firsts.length === 0 ? 0 : (id - Math.max(...firsts)) % RANGE_IDS;
}

/** Returns a function that gives a file's owner as a container sees it. The files of `user` count as root's. */
export function ownersInside(user: IdRange['user']): (owner: FileOwner) => FileOwner {
  let users: SubordinateIds | undefined;
  let groups: SubordinateIds | undefined;
  return ({ uid, gid }) =>
    uid === user
      ? { uid: 0, gid: 0 }
      : {
          uid: idInside(uid, () => (users ??= subordinateIds('/etc/subuid'))),
          gid: idInside(gid, () => (groups ??= subordinateIds('/etc/subgid'))),
        };
}

export type RangeOwner = Pick<RunsAs, 'uid' | 'gid'> & { readonly range: IdRange };

/** Returns a function that maps a file's owner into a range. Files of root or of the service's user go to `runs`. */
export function ownersWithin(runs: RangeOwner): (owner: FileOwner) => FileOwner {
  const { range } = runs;
  const inside = ownersInside(range.user);
  const isInRange = (first: number, id: number): boolean => id >= first && id < first + RANGE_IDS;
  return (owner) => {
    if (owner.uid === range.user || (owner.uid === 0 && runs.uid !== 0)) return runs;
    if (isInRange(range.uid, owner.uid) && isInRange(range.gid, owner.gid)) return owner;
    const { uid, gid } = inside(owner);
    return { uid: range.uid + uid, gid: range.gid + gid };
  };
}

/** The range in which a backup keeps the owners of a state's files; `undefined` if one user has them all. */
export function restingRange(launch: LaunchContract, root: string): IdRange | undefined {
  const mode = containerOf(launch)?.root;
  const user = launch.identity?.users[0].uid;
  const { uid = 0, gid = 0 } = statSync(root, { throwIfNoEntry: false }) ?? {};
  if (user === undefined || uid === user || (mode === undefined && !isMapped(gid))) return undefined;
  return { uid: RESTING, gid: RESTING, user: mode === 'unmapped' ? null : user };
}
