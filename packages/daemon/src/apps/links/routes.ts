import { Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

/** These routes write grants, also for other services. So no tenant or restricted key may call them (I11). */
export function linkRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const depsWith = (signal: AbortSignal) => ({ ...parts.domains, parts, signal });
  const turns = new Turns();
  serve('listLinks', { knows }, async ({ params, signal }) =>
    (await import('./list.ts')).listLinks(depsWith(signal), params.target),
  );
  serve('changeLinks', { knows }, ({ params, body, by, signal }) =>
    turns.take('links', async () =>
      (await import('./change.ts')).changeLinks(depsWith(signal), params.target, body, await by()),
    ),
  );
}
