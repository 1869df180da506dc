import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

/** The actions of `idunn adopt` that are not transactions. Each is aborted if its client disconnects. */
export function adoptionRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const { adopt } = parts;
  if (adopt === undefined) return;
  const serve = serving(server, parts);
  serve('adopt', {}, async ({ body, by, signal }) => {
    // Undoing an adoption needs neither a binding nor a record.
    const known = body.action === 'return' || body.action === 'release' ? ok('known') : await knows(body.target);
    return known.ok ? adopt(body, await by(), signal) : known;
  });
}
