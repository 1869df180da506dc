import type { Requester } from '@idunn/authority';
import type { PageRole } from '@idunn/client';
import type { Clock } from '@idunn/kernel';
import type { ApiParts } from '../api/deps.ts';
import { type ApiVisitor, fieldsOf, patternOf } from '../api/requester.ts';
import { type Routed, whyNotListed, whyNotPermitted } from './permit.ts';
import { NARROWED, whyUnseen } from './sight.ts';

export interface AppLookup {
  readonly apps?: Pick<ApiParts, 'appOf' | 'coveredParts'>;
}

/** A session of the page as the API checks it, whether it logged in here or on another member. */
export function sessionVisitor(
  { actor, tenant, session }: Requester & Pick<ApiVisitor, 'session'>,
  rights: Exclude<ApiVisitor['rights'], 'tenant'>,
  deps: Pick<Routed, 'targetOf'> & AppLookup & { readonly clock: Pick<Clock, 'wallMs'> },
): ApiVisitor {
  const { roles, services } = 'roles' in rights ? rights : { roles: rights, services: null };
  // The session names only apps. Their parts are looked up at each use, and in a region by the app's home.
  const partsOf = (app: string): readonly string[] => deps.apps?.coveredParts?.(app) ?? [];
  const visibleServices = (): readonly string[] | undefined => services?.flatMap((app) => [app, ...partsOf(app)]);
  const withParts = (role: PageRole): PageRole[] => [
    role,
    ...partsOf(/^steward:(.*)/.exec(role)?.[1] ?? '').map((part) => `steward:${part}` as const),
  ];
  // Strip the suffix of a further replica (TARGET~N) or an incarnation (TARGET@sha256:…) to get the service's name.
  const sees = (target: string): boolean =>
    visibleServices()?.includes(target.replace(/(?:~\d+)?(?:@sha256:[\da-f]{64})?$/, '')) ?? true;
  return {
    actor,
    tenant,
    rights,
    ...(session && { session }),
    get services() {
      return visibleServices();
    },
    ...(services && { sees, narrow: (route, answer) => NARROWED[route]?.(answer as never, sees) ?? answer }),
    whyNotListed: (routed) => whyNotListed(patternOf(routed)),
    async whyNotPermitted(routed) {
      const request = {
        params: fieldsOf(routed.params),
        query: fieldsOf(routed.query),
        body: fieldsOf(routed.body),
        nowMs: deps.clock.wallMs(),
        targetOf: (transaction: string) => deps.targetOf(transaction),
        coversAllParts: (app: string) => deps.apps?.appOf?.(app).parts?.length === partsOf(app).length,
      };
      const route = patternOf(routed);
      const denial = await whyNotPermitted(roles.flatMap(withParts), route, request);
      if (denial?.code !== 'role-insufficient' || !actor.startsWith('person:') || roles.includes('operate')) {
        return denial ?? (services && whyUnseen(sees, route, request));
      }
      // An invited person who is no admin is told to ask an admin, instead of the usual advice about the command line.
      return { ...denial, reason: 'Your role does not allow this.', remedy: 'Ask an admin to do it, or for access.' };
    },
  };
}
