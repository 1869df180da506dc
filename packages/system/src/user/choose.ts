import { statSync } from 'node:fs';
import type { LaunchContract, NamedUser, StateContract } from '@idunn/config';
import { rangeOf } from './id-range.ts';
import type { RunsAs } from './setpriv.ts';

/**
 * Chooses a new activation's user. Of two alternating users it picks the least recently used, so that a candidate never
 * shares its incumbent's. `taken` lists the users of the target's existing activations, oldest first.
 */
export function chooseUser(
  { identity }: LaunchContract,
  state: StateContract | null,
  taken: readonly number[],
): RunsAs | null {
  if (identity === undefined) return null;
  const newest = (user: NamedUser): number => taken.lastIndexOf(user.uid);
  const [first, second = first] = identity.users;
  const { uid } = newest(first) <= newest(second) ? first : second;
  const range = rangeOf({ identity });
  return { uid, gid: identity.group.gid, stateGid: state?.group?.gid ?? null, ...(range && { range }) };
}

/** Makes the state's owner the first of two users. A rehearsal runs as the first, who can then use the live files. */
export function withOwnerFirst(launch: LaunchContract, { root }: StateContract): LaunchContract {
  const { identity } = launch;
  const [first, second] = identity?.users ?? [];
  if (identity === undefined || first === undefined || second === undefined) return launch;
  const isSecond = statSync(root, { throwIfNoEntry: false })?.uid === second.uid;
  return isSecond ? { ...launch, identity: { ...identity, users: [second, first] } } : launch;
}
