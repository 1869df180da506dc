import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../api/deps.ts';
import { type KnowsTarget, serving } from '../api/serve.ts';

export function previewRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const none = refused(refusal('previews-not-allowed', 'This daemon makes no previews.'));
  serve('listPreviews', { knows }, async ({ params, query, signal }) => {
    const previews = await parts.previews?.();
    return previews?.list(params.target, query.after, signal) ?? none;
  });
  serve('changePreview', { knows }, async ({ params, body, by }) => {
    const changed = (await (await parts.previews?.())?.change(params.target, body, await by())) ?? none;
    return changed.ok ? ok({ schema: 'idunn.preview-changed/v1', preview: changed.value }) : changed;
  });
}
