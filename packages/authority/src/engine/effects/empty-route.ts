import type { RouteContract } from '@idunn/config';
import { catalogue, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { targetOf } from '../../model/replica-name.ts';
import type { RoutePort } from '../../ports/route-port.ts';

/**
 * Removes all members of a route, so that the proxy itself answers clients. Reads the route back to confirm (I3). If
 * the route can no longer be staged, e.g. because its certificate was deleted, removes the route instead.
 */
export async function emptyRoute(
  port: RoutePort,
  target: string,
  contract: RouteContract,
): Promise<Outcome<'emptied'>> {
  if (await servesAnother(port, target, contract.name)) return ok('emptied');
  const staged = await port.stage(target, contract, []);
  if (!staged.ok && !isLasting(staged.refusal)) return staged;
  const changed = await (staged.ok ? port.publish(staged.value) : port.remove(contract.name));
  if (!changed.ok) return changed;
  const served = await port.read(contract.name);
  if (served.kind === 'unknown') return refused(refusal('route-unreadable', served.because));
  if (served.kind === 'absent' || served.value.members.length === 0) return ok('emptied');
  return refused(refusal('route-unreadable', 'The route still has a member.'));
}

/**
 * Whether the route now leads to another target. A binding chooses its route's name, so the name may have passed to
 * another target since this target was planned.
 */
export async function servesAnother(port: RoutePort, target: string, route: string): Promise<boolean> {
  const served = await port.read(route);
  return (
    served.kind === 'seen' &&
    served.value.members.some(({ incarnation }) => !incarnation.startsWith(`${targetOf(target)}@`))
  );
}

const isLasting = ({ code }: Refusal): boolean => catalogue[code].retry === 'final' || catalogue[code].blame === 'user';
