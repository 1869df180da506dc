import type { Requester } from '@idunn/authority';
import type { Clock } from '@idunn/kernel';
import { type ApiVisitor, fieldsOf, patternOf } from '../api/requester.ts';
import { type Routed, whyNotListed, whyNotPermitted } from './permit.ts';
import { NARROWED, whyUnseen } from './sight.ts';

/** A session of the page as the API checks it, whether it logged in here or on another member. */
export function sessionVisitor(
  { actor, tenant }: Requester,
  rights: Exclude<ApiVisitor['rights'], 'tenant'>,
  deps: Pick<Routed, 'targetOf'> & { readonly clock: Pick<Clock, 'wallMs'> },
): ApiVisitor {
  const { roles, services } = 'roles' in rights ? rights : { roles: rights, services: null };
  // A further replica is TARGET~N, and an incarnation TARGET@sha256:….
  const sees = (target: string): boolean =>
    services?.includes(target.replace(/(?:~\d+)?(?:@sha256:[\da-f]{64})?$/, '')) ?? true;
  return {
    actor,
    tenant,
    rights,
    ...(services && { services, sees, narrow: (route, answer) => NARROWED[route]?.(answer as never, sees) ?? answer }),
    whyNotListed: (routed) => whyNotListed(patternOf(routed)),
    async whyNotPermitted(routed) {
      const request = {
        params: fieldsOf(routed.params),
        query: fieldsOf(routed.query),
        body: fieldsOf(routed.body),
        nowMs: deps.clock.wallMs(),
        targetOf: (transaction: string) => deps.targetOf(transaction),
      };
      const route = patternOf(routed);
      const why = await whyNotPermitted(roles, route, request);
      if (why?.code !== 'role-insufficient' || !actor.startsWith('person:') || roles.includes('operate')) {
        return why ?? (services && whyUnseen(sees, route, request));
      }
      return { ...why, reason: 'Your role does not allow this.', remedy: 'Ask an admin to do it, or for access.' };
    },
  };
}
