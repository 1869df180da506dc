import type { FastifyInstance } from 'fastify';
import type { GraphViews } from '../graph/view.ts';
import { send } from './answer.ts';

export function graphRoute(server: FastifyInstance, views: GraphViews): void {
  server.get<{ Querystring: { subject?: string } }>('/v1/graph', async ({ query }, reply) => {
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    return send(reply, await views.view(query.subject?.slice(0, 200) ?? null, gone.signal));
  });
}
