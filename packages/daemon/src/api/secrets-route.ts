import { type Outcome, ok } from '@idunn/kernel';
import { removeSecretRequest, rotateSecretKeyRequest, setSecretsRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

/** An env file of a mebibyte, in base64. */
const BODY_LIMIT_BYTES = 2 * 1_048_576;

type OfTarget = { Params: { target: string } };

/** Values only come in: no route answers one (F30). */
export function secretsRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
  knowsAtHome: typeof knows,
): void {
  server.get<{ Querystring: { target?: string } }>('/v1/secrets', async (request, reply) => {
    const { target } = request.query;
    const known = target === undefined ? ok(await parts.fleet()) : await knows(target);
    const list = await parts.secrets.list(target);
    // Secrets outlive a binding that was deleted.
    return send(reply, known.ok || list.secrets.length > 0 ? ok(list) : known);
  });
  server.post<OfTarget>('/v1/targets/:target/secrets', { bodyLimit: BODY_LIMIT_BYTES }, async (request, reply) => {
    const { target } = request.params;
    const body = readBody(setSecretsRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knowsAtHome(target);
    return send(reply, known.ok ? await parts.secrets.set(target, body.value, await whoAsks(parts, request)) : known);
  });
  server.post<OfTarget>('/v1/targets/:target/secrets/remove', async (request, reply) => {
    const { target } = request.params;
    const body = readBody(removeSecretRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knows(target);
    const removed = await parts.secrets.remove(target, body.value.name, await whoAsks(parts, request));
    return send(reply, removed.ok || known.ok ? removed : known);
  });
  server.post('/v1/secrets/rotate-key', async (request, reply) => {
    const body = readBody(rotateSecretKeyRequest, request.body);
    return send(reply, body.ok ? await parts.secrets.rotateKey(await whoAsks(parts, request)) : body);
  });
}
