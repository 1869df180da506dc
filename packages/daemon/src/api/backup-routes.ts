import type { Outcome } from '@idunn/kernel';
import { backupRequest, checkBackupRequest } from '@idunn/schemas';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { readBody, send } from './answer.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

/** A backup changes neither who runs nor who writes, so it is no transaction. It ends when its client goes. */
export function backupRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
  knowsAtHome: typeof knows,
): void {
  const { backups } = parts;
  server.post('/v1/backups', async (request, reply) => {
    const signal = whileConnected(reply);
    const body = readBody(backupRequest, request.body);
    if (!body.ok) return send(reply, body);
    const known = await knowsAtHome(body.value.target);
    return send(reply, known.ok ? await backups.take(body.value, await whoAsks(parts, request), signal) : known);
  });
  server.post('/v1/backups/verify', async (request, reply) => {
    const signal = whileConnected(reply);
    const body = readBody(checkBackupRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { target, file } = body.value;
    const known = await knows(target);
    return send(reply, known.ok ? await backups.check(target, file, signal) : known);
  });
  server.get<{ Params: { target: string } }>('/v1/targets/:target/backups', async (request, reply) => {
    const known = await knows(request.params.target);
    return send(reply, known.ok ? await backups.list(request.params.target) : known);
  });
}

export function whileConnected(reply: FastifyReply): AbortSignal {
  const gone = new AbortController();
  reply.raw.on('close', () => gone.abort());
  return gone.signal;
}
