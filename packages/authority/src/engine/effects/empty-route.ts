import { catalogue, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { RouteContract } from '@idunn/release';
import { targetOf } from '../../model/replica-name.ts';
import type { RoutePort } from '../../ports/route-port.ts';

/**
 * Leaves a route without members, so that the proxy itself answers its clients. Only reading the route back counts
 * (I3). A route that can no longer be staged, as when its certificate was deleted, is removed instead.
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

/** A binding names its route, so the name may have passed to another target since this one was planned. */
export async function servesAnother(port: RoutePort, target: string, route: string): Promise<boolean> {
  const served = await port.read(route);
  return (
    served.kind === 'seen' &&
    served.value.members.some(({ incarnation }) => !incarnation.startsWith(`${targetOf(target)}@`))
  );
}

const isLasting = ({ code }: Refusal): boolean => catalogue[code].retry === 'final' || catalogue[code].blame === 'user';
