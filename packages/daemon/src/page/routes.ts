import { KEY_HEADER, PAGE_RELAY } from '@idunn/client';
import { ok, refusal, refused } from '@idunn/kernel';
import type { PageSettings } from '@idunn/release';
import type { FastifyInstance } from 'fastify';
import { invalid, send } from '../api/answer.ts';
import type { ApiParts } from '../api/deps.ts';
import { visitors } from '../api/requester.ts';
import { serving } from '../api/serve.ts';
import type { openPage, PageOptions } from './page.ts';

export interface PageContext extends Pick<PageOptions, 'store' | 'ids' | 'site'> {
  /** From the last reading of `fleet.toml`. */
  fleet(): { readonly id: string; readonly page?: PageSettings };
}

/**
 * The operator's routes for the page, and the check of every request of a session. The rest is loaded on first use. The
 * returned function starts the listener, if fleet.toml names one.
 */
export function pageRoutes(
  api: FastifyInstance,
  parts: Pick<ApiParts, 'requester' | 'engine' | 'fleet' | 'clock' | 'timers'>,
  context: PageContext,
): () => Promise<void> {
  const { clock, timers } = parts;
  const targetOf = async (id: string): Promise<string | null> => (await parts.engine.transaction(id))?.target ?? null;
  let loaded: ReturnType<typeof openPage> | null = null;
  const page = (): ReturnType<typeof openPage> =>
    (loaded ??= import('./page.ts').then((one) =>
      one.openPage({ ...context, api, clock, timers, log: api.log, targetOf }),
    ));
  const address = async () => (await page()).address(context.fleet().id, context.fleet().page ?? null);
  api.addHook('preClose', async () => (await loaded)?.close());

  // Check the route before reading the body, and check the body before the handler runs.
  api.addHook('onRequest', (request, reply, next) => {
    const why = visitors.get(request.raw)?.whyNotListed(request) ?? null;
    if (why === null) next();
    else void send(reply, refused(why));
  });
  api.addHook('preHandler', async (request, reply) => {
    const why = (await visitors.get(request.raw)?.whyNotPermitted(request)) ?? null;
    return why === null ? undefined : send(reply, refused(why));
  });

  const serve = serving(api, parts);
  serve('getPage', {}, async () => {
    await parts.fleet();
    return ok(await address());
  });
  serve('makeLink', {}, async ({ body, by, request }) => {
    // The ssh bridge already refuses this. Any role on the page would give a restricted key more rights.
    if (KEY_HEADER in request.headers) {
      return refused(refusal('access-denied', 'A restricted key gets no link to the page.'));
    }
    const fleet = await parts.fleet();
    const stewarded = body.roles.flatMap((role) => /^steward:(.*)/.exec(role)?.[1] ?? []);
    for (const target of [body.target ?? [], stewarded].flat()) {
      if (!fleet.ok || fleet.value.targets.includes(target) || (await parts.engine.target(target)) !== null) continue;
      const reason = `the fleet ${fleet.value.fleet} has no service ${target}`;
      return refused(refusal('target-unknown', reason, { detail: { targets: fleet.value.targets } }));
    }
    return (await page()).link(body, await by());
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

  return async () => {
    const problem = context.fleet().page === undefined ? null : (await address()).problem;
    if (problem !== null) api.log.error({ part: 'page', refusal: problem }, problem.reason);
  };
}
