import { offsiteBackupRequest, offsiteInitRequest } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { NOT_CONFIGURED } from '../offsite/settings.ts';
import { readBody, send } from './answer.ts';
import { whileConnected } from './backup-routes.ts';
import type { ApiParts } from './parts.ts';
import { whoAsks } from './requester.ts';

export function offsiteRoutes(server: FastifyInstance, parts: ApiParts): void {
  const { offsite } = parts;
  server.get('/v1/offsite', async (_request, reply) => send(reply, (await offsite?.list()) ?? NOT_CONFIGURED));
  server.post('/v1/offsite', async (request, reply) => {
    const body = readBody(offsiteInitRequest, request.body);
    return send(reply, body.ok ? ((await offsite?.init(body.value)) ?? NOT_CONFIGURED) : body);
  });
  server.post('/v1/offsite/backups', async (request, reply) => {
    const signal = whileConnected(reply);
    const body = readBody(offsiteBackupRequest, request.body);
    if (!body.ok) return send(reply, body);
    return send(reply, (await offsite?.backUp(await whoAsks(parts, request), signal)) ?? NOT_CONFIGURED);
  });
}
