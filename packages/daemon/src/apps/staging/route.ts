import { ok, Turns } from '@idunn/kernel';
import { routeOf } from '@idunn/schemas/calls';
import type { FastifyInstance } from 'fastify';
import { send } from '../../access/api/answer.ts';
import type { ApiParts } from '../../access/api/deps.ts';
import { whoAsks } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { uploadRoute } from '../../access/api/upload.ts';
import { answerWithProgress } from '../../access/api/with-progress.ts';

/**
 * Registers the route for stagings. The work stops when the request closes, but commands that are already queued go on.
 */
export function stagingRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const [closing, turns] = [new AbortController(), new Turns()];
  server.addHook('preClose', async () => closing.abort());
  serving(server, parts)('changeStaging', { knows }, async ({ params, body, by, signal: clientGone, reply }) => {
    const { changeStaging } = await import('./change.ts');
    const caller = { by: await by(), signal: AbortSignal.any([clientGone, closing.signal]) };
    return answerWithProgress(reply, (note) => {
      const progress = (text: string): void => note({ schema: 'idunn.staging-progress/v1', text });
      // All additions share one queue, because each must see the ports that the previous one took.
      const queue = body.action === 'add' ? '' : params.target;
      return turns.take(queue, () => changeStaging(parts, params.target, body, { ...caller, progress }));
    });
  });

  serving(server, parts)(
    'scrubCopy',
    { knows },
    async ({ params: { target }, body, by, signal: clientGone, reply }) => {
      const { scrubCopy } = await import('./between-fleets.ts');
      const { reason: _, ...order } = body;
      const end = { parts, target, by: await by(), signal: AbortSignal.any([clientGone, closing.signal]) };
      const scrubbed = await scrubCopy(end, order);
      if (!scrubbed.ok) return scrubbed;
      void send(reply.type('application/octet-stream'), scrubbed);
      return null;
    },
  );

  uploadRoute(server, { ...routeOf('takeCopy'), limitBytes: Infinity }, async ({ request, bytes, signal }) => {
    const { takeCopy } = await import('./between-fleets.ts');
    const { target = '' } = request.params;
    const known = await knows(target);
    if (!known.ok) return known;
    const end = { parts, target, by: await whoAsks(parts, request), signal };
    const taken = await turns.take(target, () => takeCopy(end, bytes));
    return taken.ok ? ok({ schema: 'idunn.copy-taken/v1', ...taken.value }) : taken;
  });
}
