import { once } from 'node:events';
import { type AccessLine, API_HEADER, API_VERSION } from '@idunn/client';
import type { AccessRecord } from '@idunn/drivers';
import { routeMaintenanceRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, readQuery, send } from '../api/answer.ts';
import { whileConnected } from '../api/backup-routes.ts';
import type { KnowsTarget } from '../api/logs-route.ts';
import type { ApiParts } from '../api/parts.ts';
import { accessLogQuery } from '../api/queries.ts';
import { whoAsks } from '../api/requester.ts';

type OfTarget = { Params: { target: string } };

/** `POST /v1/targets/:target/maintenance` and `GET /v1/targets/:target/logs/access`. */
export function routeSettingsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  server.post<OfTarget>('/v1/targets/:target/maintenance', async (request, reply) => {
    const { target } = request.params;
    const body = readBody(routeMaintenanceRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    return send(reply, await parts.routes.setMaintenance(target, body.value.on, await whoAsks(parts, request)));
  });
  server.get<OfTarget>('/v1/targets/:target/logs/access', async (request, reply) => {
    const { target } = request.params;
    const gone = whileConnected(reply);
    const query = readQuery(accessLogQuery, request.query);
    if (!query.ok) return send(reply, query);
    const known = await knows(target);
    const log = known.ok ? await parts.routes.accessLog(target, query.value, gone) : known;
    if (!log.ok) return send(reply, log);
    reply.hijack();
    reply.raw.writeHead(200, { 'content-type': 'application/x-ndjson; charset=utf-8', [API_HEADER]: `${API_VERSION}` });
    try {
      for await (const read of log.value) {
        const lines: AccessLine[] = read === 'end' ? [{ schema: 'idunn.access-end/v1' }] : read.map(lineOf);
        const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
        if (!reply.raw.write(text)) await once(reply.raw, 'drain', { signal: gone });
      }
      reply.raw.end();
    } catch (fault) {
      if (!gone.aborted) request.log.error({ err: fault }, 'an access log could not be read');
      reply.raw.destroy();
    }
    return reply;
  });
}

function lineOf({ atMs, ...rest }: AccessRecord): AccessLine {
  const at = new Date(atMs).toISOString();
  return 'dropped' in rest
    ? { schema: 'idunn.access-gap/v1', at, ...rest }
    : { schema: 'idunn.access-line/v1', at, ...rest };
}
