import type { Outcome } from '@idunn/kernel';
import { adoptionRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import { whileConnected } from './backup-routes.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

/** The parts of `idunn adopt` that are no transaction. Each ends when its client goes. */
export function adoptionRoute(
  server: FastifyInstance,
  parts: ApiParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
): void {
  const { adopt } = parts;
  if (adopt === undefined) return;
  server.post('/v1/adoptions', async (request, reply) => {
    const signal = whileConnected(reply);
    const body = readBody(adoptionRequest, request.body);
    if (!body.ok) return send(reply, body);
    // The way back needs neither a binding nor a record.
    const isBack = body.value.action === 'return' || body.value.action === 'release';
    const known = isBack ? body : await knows(body.value.target);
    return send(reply, known.ok ? await adopt(body.value, await whoAsks(parts, request), signal) : known);
  });
}
