import type { LaunchRequest } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { hasDynamicUser, traitsOf } from '@idunn/release';
import type { SeparateUsers } from '../supervisor/port.ts';

/** Reserves the dynamic users of a launch, and returns the request with them as its identity. */
export async function withDynamicUsers<Asked extends Pick<LaunchRequest, 'target' | 'launch' | 'state'>>(
  supervisor: Partial<Pick<SeparateUsers, 'reserveUsers'>>,
  asked: Asked,
): Promise<Outcome<Asked>> {
  if (!hasDynamicUser(asked.launch)) return ok(asked);
  if (supervisor.reserveUsers === undefined) throw new TypeError('this supervisor has no dynamic users');
  const reserved = await supervisor.reserveUsers(asked.target, asked.launch);
  if (!reserved.ok) return reserved;
  const { users, group } = reserved.value;
  // A gated program never runs beside its predecessor. It keeps one user, because it may own undeclared files.
  const isGated = asked.state?.lease === 'file' && !traitsOf(asked.state).mayOverlap;
  const identity = isGated ? { users: [users[0]] as const, group } : reserved.value;
  return ok({ ...asked, launch: { ...asked.launch, identity } });
}
