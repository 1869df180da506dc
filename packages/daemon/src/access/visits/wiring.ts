// Serves the dashboard's part of a website's login, and tells the routers when a session has ended.

import { callbackify } from 'node:util';
import type { DoctorCheck } from '@idunn/client';
import { RoundLoop } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../api/deps.ts';
import { patternOf, visitors } from '../api/requester.ts';
import { serving } from '../api/serve.ts';
import { loginOrigin } from './admitted.ts';
import type { VisitDeps } from './ticket.ts';

/** A session may also expire, and an edited binding may take a part out of its app. */
const RENEW_MS = 60_000;
/** These calls answer with the list of people, which names the services that have missed the change. */
const CHANGES_PEOPLE = ['POST /v1/people/remove', 'POST /v1/people/role'];
/** A call that takes access away answers only once each router that can be reached has followed. */
const TAKES_ACCESS = /^POST \/v1\/(?:people\/|page\/(?:sessions|domain|sso))/;

export function wireVisits(deps: VisitDeps) {
  const { context, drivers } = deps;
  const keeper = drivers.routeSettings;
  /** The services whose router may still admit an ended session. */
  let missed: readonly string[] = [];
  const loop = new RoundLoop(context.machine.timers, async () => {
    const targets = keeper.targetsWithLogin();
    const onFault = (err: unknown): void => context.log.warn({ part: 'page', err }, 'a login was not renewed');
    const sent = await Promise.all(targets.map((target) => keeper.sendVisitors(target).catch(onFault)));
    missed = targets.filter((_, at) => sent[at]?.ok !== true);
    return targets.length === 0 ? null : RENEW_MS;
  });

  async function onceFollowed(route: string, answer: unknown): Promise<unknown> {
    await loop.run();
    return missed.length > 0 && CHANGES_PEOPLE.includes(route) ? { ...Object(answer), unreached: missed } : answer;
  }

  return {
    renew: (): void => void loop.run(),
    stop: (): Promise<void> => loop.stop(),
    routes(api: FastifyInstance, parts: Pick<ApiParts, 'requester'>): void {
      serving(api, parts)('visitWebsite', {}, async ({ body, request }) => {
        const { issueTicket } = await import('./ticket.ts');
        const issued = await issueTicket(deps, visitors.get(request.raw)?.session?.id, body);
        if (issued.ok) loop.runIn(0);
        return issued;
      });
      // An async hook would defer every other answer of the API too.
      api.addHook('preSerialization', (request, reply, payload, next) => {
        const route = patternOf(request);
        if (reply.statusCode === 200 && TAKES_ACCESS.test(route)) callbackify(onceFollowed)(route, payload, next);
        else next(null, payload);
      });
    },
    async doctor(): Promise<DoctorCheck[]> {
      const targets = keeper.targetsWithLogin();
      if (targets.length === 0) return [];
      const check = 'website logins';
      const origin = await loginOrigin(context);
      if (origin === null) {
        const detail = `Nobody can log in to ${targets.join(', ')}, because the dashboard has no domain`;
        return [{ check, verdict: 'bad', detail, remedy: 'Run idunn dashboard domain NAME.' }];
      }
      await loop.run();
      if (missed.length === 0)
        return [{ check, verdict: 'good', detail: `${targets.join(', ')}: at ${origin}`, remedy: null }];
      const detail = `The router of ${missed.join(', ')} does not answer, and may still admit somebody who was removed`;
      return [{ check, verdict: 'bad', detail, remedy: 'Bring its machine back. idunn status says what is wrong.' }];
    },
  };
}
