import { Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { settingsDeps } from '../settings/routes.ts';

export function jobSettingsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const turns = new Turns();
  serve('getJobSettings', { knows }, async ({ params, signal }) =>
    (await import('./settings.ts')).listJobSettings(settingsDeps(parts, signal), params.target),
  );
  serve('changeJob', { knows }, ({ params: { target }, body, by, signal, request }) =>
    turns.take(target, async () => {
      const caller = { by: await by(), isOnPage: isSession(request) };
      return (await import('./settings.ts')).changeJob(settingsDeps(parts, signal), target, body, caller);
    }),
  );
}
