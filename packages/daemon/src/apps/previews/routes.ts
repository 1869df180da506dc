import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

export function previewRoutes(server: FastifyInstance, parts: ApiParts, knowsService: KnowsTarget): void {
  const serve = serving(server, parts);
  const none = refused(refusal('previews-not-allowed', 'This daemon makes no previews.'));
  // Previews can be listed and removed after their service is gone.
  const knows: KnowsTarget = async (target) => {
    const known = await knowsService(target);
    return known.ok || !(await parts.previews?.())?.has(target) ? known : ok('known');
  };
  serve('listPreviews', { knows }, async ({ params, query, signal }) => {
    const previews = await parts.previews?.();
    return previews?.list(params.target, query.after, signal) ?? none;
  });
  serve('changePreview', { knows }, async ({ params, body, by }) => {
    const changed = (await (await parts.previews?.())?.change(params.target, body, await by())) ?? none;
    return changed.ok ? ok({ schema: 'idunn.preview-changed/v1', preview: changed.value }) : changed;
  });
}
