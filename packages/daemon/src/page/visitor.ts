import type { Requester } from '@idunn/authority';
import type { PageRole } from '@idunn/client';
import type { Clock } from '@idunn/kernel';
import { type ApiVisitor, fieldsOf, patternOf } from '../api/requester.ts';
import { type Routed, whyNotListed, whyNotPermitted } from './permit.ts';

/** A session of the page as the API checks it, whether it logged in here or on another member. */
export const sessionVisitor = (
  { actor, tenant }: Requester,
  roles: readonly PageRole[],
  deps: Pick<Routed, 'targetOf'> & { readonly clock: Pick<Clock, 'wallMs'> },
): ApiVisitor => ({
  actor,
  tenant,
  rights: roles,
  whyNotListed: (routed) => whyNotListed(patternOf(routed)),
  whyNotPermitted: (routed) =>
    whyNotPermitted(roles, patternOf(routed), {
      params: fieldsOf(routed.params),
      body: fieldsOf(routed.body),
      nowMs: deps.clock.wallMs(),
      targetOf: (transaction) => deps.targetOf(transaction),
    }),
});
