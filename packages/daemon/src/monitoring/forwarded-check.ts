import type { DoctorCheck } from '@idunn/client';
import type { Fleet } from '@idunn/config';

/** Checks who can spoof the forwarded headers that a service receives. */
export function forwardedCheck({ bindings, clusters }: Fleet): DoctorCheck {
  const check = 'forwarded headers';
  const open = [...bindings.values()].flatMap(({ binding: { target, node, route } }) =>
    !clusters?.has(node) &&
    route?.driver === 'router' &&
    route.protocol === 'http' &&
    route.trusted_proxies === undefined
      ? [target]
      : [],
  );
  if (open.length === 0)
    return { check, verdict: 'good', detail: 'trusted only from the proxies that the bindings name', remedy: null };
  return {
    check,
    verdict: 'note',
    detail: `every user of this machine can choose the client address, host and scheme sent to ${open.join(', ')}`,
    remedy: 'Set route.trusted_proxies in the binding, to [] or to the address of your proxy, and run idunn up.',
  };
}
