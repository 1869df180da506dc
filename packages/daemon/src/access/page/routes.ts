import { PAGE_RELAY } from '@idunn/client';
import { type PageSettings, withoutPasswordHash } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { invalid, send } from '../api/answer.ts';
import type { ApiParts } from '../api/deps.ts';
import { ownerIn } from '../api/inspect.ts';
import { isInvited, isSession, patternOf, visitors } from '../api/requester.ts';
import { serving } from '../api/serve.ts';
import { DASHBOARD, readDomain } from './domain-record.ts';
import type { openPage, PageOptions } from './page.ts';
import type { PeopleStore } from './people.ts';
import { NO_KEY, peopleRoutes } from './people-routes.ts';
import { PERSON_KIND, PROVIDER_KIND } from './record.ts';

export interface PageContext
  extends Pick<PageOptions, 'store' | 'secrets' | 'ids' | 'site' | 'domain' | 'looks' | 'webhook'> {
  readonly onSessionEnd?: () => void;
  /** From the last reading of `fleet.toml`. */
  fleet(): { readonly id: string; readonly page?: PageSettings };
}

/**
 * Adds the operator's routes for the page, and the hooks that check every request of a session. The page's other code
 * is loaded on first use. `start` opens the listener, if fleet.toml names one, and serves the domain.
 */
export function pageRoutes(
  api: FastifyInstance,
  parts: Pick<ApiParts, 'requester' | 'engine' | 'release' | 'fleet' | 'clock' | 'timers' | 'appOf' | 'coveredParts'>,
  context: PageContext,
): Pick<PeopleStore, 'forgetService'> & { start(): Promise<void>; origin(): Promise<string | null> } {
  const { clock, timers } = parts;
  const targetOf = ownerIn(parts);
  let loaded: ReturnType<typeof openPage> | null = null;
  const page = (): ReturnType<typeof openPage> =>
    (loaded ??= import('./page.ts').then((module) =>
      module.openPage({ ...context, api, clock, timers, log: api.log, targetOf, apps: parts }),
    ));
  const address = async () => (await page()).address(context.fleet().id, context.fleet().page ?? null);
  api.addHook('preClose', async () => (await loaded)?.close());

  // Check the route before reading the body, and check the body before the handler runs.
  api.addHook('onRequest', (request, reply, next) => {
    const denial = visitors.get(request.raw)?.whyNotListed(request) ?? null;
    if (denial === null) next();
    else void send(reply, refused(denial));
  });
  api.addHook('preHandler', async (request, reply) => {
    const denial = (await visitors.get(request.raw)?.whyNotPermitted(request)) ?? null;
    return denial === null ? undefined : send(reply, refused(denial));
  });
  api.addHook('preSerialization', (request, reply, payload, next) => {
    const narrow = reply.statusCode === 200 ? visitors.get(request.raw)?.narrow : undefined;
    next(null, narrow?.(patternOf(request), payload) ?? payload);
  });
  // Several answers contain a whole plan, whose route may have a password hash. A session must not see that hash.
  api.addHook('onSend', (request, _reply, payload, next) =>
    next(null, typeof payload === 'string' && isSession(request) ? withoutPasswordHash(payload) : payload),
  );

  async function whyUnknown(targets: readonly string[]): Promise<Outcome<never> | null> {
    const fleet = await parts.fleet();
    for (const target of targets) {
      if (!fleet.ok || fleet.value.targets.includes(target) || (await parts.engine.target(target)) !== null) continue;
      const reason = `the fleet ${fleet.value.fleet} has no service ${target}`;
      return refused(
        refusal('target-unknown', reason, { detail: { targets: fleet.value.targets, unknownName: target } }),
      );
    }
    return null;
  }

  const serve = serving(api, parts);
  peopleRoutes(serve, {
    store: async () => (await page()).people,
    sso: async () => (await page()).sso,
    address,
    whyUnknown,
  });
  serve('getPage', {}, async () => {
    await parts.fleet();
    return ok(await address());
  });
  serve('makeLink', NO_KEY, async ({ body, by }) => {
    const stewarded = body.roles.flatMap((role) => /^steward:(.*)/.exec(role)?.[1] ?? []);
    return (await whyUnknown([body.target ?? [], stewarded].flat())) ?? (await page()).link(body, await by());
  });
  const domain = async () => (await page()).domain ?? Promise.reject(new TypeError('this API has no router'));
  serve('getDashboardDomain', NO_KEY, async () => ok(await (await domain()).describe()));
  serve('setDashboardDomain', NO_KEY, async ({ body, by, reply }) => {
    if (isInvited(reply.request)) {
      const remedy = 'Ask the server’s owner, who logs in with idunn open.';
      return refused(refusal('role-insufficient', 'A new domain would make every passkey useless.', { remedy }));
    }
    const changed = await (await domain()).change(body, await by());
    return changed.ok ? ok(await (await domain()).describe()) : changed;
  });
  serve('listSessions', {}, async () => ok(await (await page()).sessions()));
  serve('endSessions', {}, async ({ body, by }) => (await page()).end(body.id, await by()));
  // The relay puts all of a browser's requests on this one path, so none can reach a route with the operator's rights.
  api.route({
    method: ['GET', 'POST'],
    url: PAGE_RELAY.path,
    async onRequest({ raw, headers }, reply) {
      const [, port, only, url] = /^([1-9]\d{0,4})(?:\/(\S+))? (\/.*)$/.exec(String(headers[PAGE_RELAY.header])) ?? [];
      if (url === undefined || Number(port) > 65_535) return invalid(reply, `${PAGE_RELAY.header} is PORT/ID PATH`);
      const opened = await page();
      void reply.hijack();
      opened.relayed(Number(port), only, Object.assign(raw, { url }), reply.raw);
      return reply;
    },
    handler: () => undefined,
  });

  async function start(): Promise<void> {
    if (context.domain && (await readDomain(context.domain.context.store))) await (await domain()).resume();
    // A crash or a restore may have left the route without its record.
    else if ((await context.domain?.host.route.read(DASHBOARD))?.kind === 'seen') await (await domain()).resume();
    const problem = context.fleet().page === undefined ? null : (await address()).problem;
    if (problem !== null) api.log.error({ part: 'page', refusal: problem }, problem.reason);
  }
  return {
    start,
    origin: async () => (await address()).origin,
    async forgetService(target, by) {
      const lists = [PERSON_KIND, PROVIDER_KIND].map(({ space, kind }) =>
        context.store.list(space, kind, { limit: 1 }),
      );
      if ((await Promise.all(lists)).flat().length > 0) await (await page()).people.forgetService(target, by);
    },
  };
}
