import type { LaunchContract, NamedUser, StateContract } from '@idunn/release';
import type { RunsAs } from './words.ts';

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
  return { uid, gid: identity.group.gid, stateGid: state?.group?.gid ?? null };
}
