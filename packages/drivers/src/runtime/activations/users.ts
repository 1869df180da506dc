import type { LaunchRequest } from '@idunn/authority';
import { containerOf, hasDynamicUser, traitsOf } from '@idunn/config';
import { type Digest, type Outcome, ok } from '@idunn/kernel';
import { rangeOf } from '@idunn/system/user/id-range';
import type { SeparateUsers } from '../supervisor/port.ts';

/** Reserves the dynamic users of a launch, and returns the request with them as its identity. */
export async function withDynamicUsers<Asked extends Pick<LaunchRequest, 'target' | 'launch' | 'state'>>(
  supervisor: Partial<Pick<SeparateUsers, 'reserveUsers'>>,
  asked: Asked,
  release: Digest,
): Promise<Outcome<Asked>> {
  const runsAsImage = containerOf(asked.launch)?.root !== undefined && rangeOf(asked.launch) === undefined;
  if (!hasDynamicUser(asked.launch) && !runsAsImage) return ok(asked);
  if (supervisor.reserveUsers === undefined) throw new TypeError('this supervisor has no dynamic users');
  const reserved = await supervisor.reserveUsers(asked.target, asked.launch, release);
  if (!reserved.ok || reserved.value === undefined) return reserved.ok ? ok(asked) : reserved;
  const { users } = reserved.value;
  // A gated program may own undeclared files, and shared writers open each other's files. In both cases all activations
  // run as the same user.
  const { mayOverlap, sharesFiles } = traitsOf(asked.state);
  const keepsUser = asked.state?.lease === 'file' && (!mayOverlap || sharesFiles);
  const identity = keepsUser ? { ...reserved.value, users: [users[0]] as const } : reserved.value;
  return ok({ ...asked, launch: { ...asked.launch, identity } });
}
