import { changeVariablesRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from '../api/answer.ts';
import type { KnowsTarget } from '../api/logs-route.ts';
import type { ApiParts } from '../api/parts.ts';
import { whoAsks } from '../api/requester.ts';

/** A binding has at most 256 KiB; secrets are not in it. */
const BODY_LIMIT_BYTES = 1_048_576;

type OfTarget = { Params: { target: string } };

/** They edit the binding, which holds the operator's grants. So no session, tenant or restricted key may call them. */
export function variablesRoutes(server: FastifyInstance, parts: ApiParts, knowsAtHome: KnowsTarget): void {
  const { variables } = parts;
  server.get<OfTarget>('/v1/targets/:target/variables', async (request, reply) => {
    const known = await knowsAtHome(request.params.target);
    return send(reply, known.ok ? await variables.list(request.params.target) : known);
  });
  server.post<OfTarget>('/v1/targets/:target/variables', { bodyLimit: BODY_LIMIT_BYTES }, async (request, reply) => {
    const { target } = request.params;
    const body = readBody(changeVariablesRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knowsAtHome(target);
    return send(reply, known.ok ? await variables.change(target, body.value, await whoAsks(parts, request)) : known);
  });
}
