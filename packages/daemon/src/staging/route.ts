import { Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../api/deps.ts';
import { type KnowsTarget, serving } from '../api/serve.ts';
import { answerWithProgress } from '../api/with-progress.ts';

/** The work ends with the request. Commands that it has queued by then go on. */
export function stagingRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const [closing, turns] = [new AbortController(), new Turns()];
  server.addHook('preClose', async () => closing.abort());
  serving(server, parts)('changeStaging', { knows }, async ({ params, body, by, signal: gone, reply }) => {
    const { changeStaging } = await import('./change.ts');
    const caller = { by: await by(), signal: AbortSignal.any([gone, closing.signal]) };
    return answerWithProgress(reply, (note) => {
      const progress = (text: string): void => note({ schema: 'idunn.staging-progress/v1', text });
      // Each addition must see the ports that the last one took.
      const queue = body.action === 'add' ? '' : params.target;
      return turns.take(queue, () => changeStaging(parts, params.target, body, { ...caller, progress }));
    });
  });
}
