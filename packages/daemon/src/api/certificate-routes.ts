import { type Outcome, ok } from '@idunn/kernel';
import { renewCertificateRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

export function certificateRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
): void {
  server.get('/v1/certificates', async (_request, reply) => {
    // fleet.toml may name another authority by now.
    await parts.fleet();
    return send(reply, ok(await parts.certificates.list(undefined)));
  });
  server.get<{ Params: { target: string } }>('/v1/targets/:target/certificates', async (request, reply) => {
    const known = await knows(request.params.target);
    return send(reply, known.ok ? ok(await parts.certificates.list(request.params.target)) : known);
  });
  server.post('/v1/certificates/renew', async (request, reply) => {
    const body = readBody(renewCertificateRequest, request.body);
    return send(reply, body.ok ? await parts.certificates.renew(body.value.name, await whoAsks(parts, request)) : body);
  });
}
