import { Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

export function domainRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const depsWith = (signal: AbortSignal) => ({ ...parts.domains, parts, signal });
  // Changes run one at a time, so that two services cannot take the same name or port.
  const turns = new Turns();
  serve('listDomains', { knows }, async ({ params, signal }) =>
    (await import('./list.ts')).listDomains(depsWith(signal), params.target),
  );
  serve('changeDomains', { knows }, ({ params, body, by, signal }) =>
    turns.take('routes', async () =>
      (await import('./change.ts')).changeDomains(depsWith(signal), params.target, body, await by()),
    ),
  );
  serve('setPassword', { knows }, ({ params, body, by, signal }) =>
    turns.take('routes', async () =>
      (await import('./protect.ts')).setPassword(depsWith(signal), params.target, body, await by()),
    ),
  );
  serve('setLogin', { knows }, ({ params, body, by, signal }) =>
    turns.take('routes', async () =>
      (await import('./login.ts')).setLogin(depsWith(signal), params.target, body, await by()),
    ),
  );
  serve('setAllowed', { knows }, ({ params, body, by, signal }) =>
    turns.take('routes', async () =>
      (await import('./protect.ts')).setAllowed(depsWith(signal), params.target, body, await by()),
    ),
  );
}
