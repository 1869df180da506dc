import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import type { LiveWatch } from './live-watch.ts';
import { type KnowsTarget, serving } from './serve.ts';

/** `POST /v1/stops`: engages or clears a freeze or hold for a caller who cannot write the file. */
export function stopsRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget, live: LiveWatch): void {
  const serve = serving(server, parts);
  serve('setStop', { knows }, async ({ body, by }) => {
    const changed = await parts.changeStop(body, (await by()).actor);
    // A freeze or hold emits no event, and in a large fleet the target's next poll is seconds away.
    if (changed.ok) live.touch(body.target);
    return changed;
  });
}
