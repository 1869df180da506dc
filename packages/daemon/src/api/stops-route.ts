import { stopRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import type { LiveWatch } from './live-watch.ts';
import type { KnowsTarget } from './logs-route.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

/** `POST /v1/stops`: engages or clears a freeze or hold for a caller who cannot write the file. */
export function stopsRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget, live: LiveWatch): void {
  server.post('/v1/stops', async (request, reply) => {
    const body = readBody(stopRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = body.value.target === null ? null : await knows(body.value.target);
    if (known?.ok === false) return send(reply, known);
    const changed = await parts.changeStop(body.value, (await whoAsks(parts, request)).actor);
    // A stop has no event, and in a large fleet its target's turn is seconds away.
    if (changed.ok) live.touch(body.value.target);
    return send(reply, changed);
  });
}
