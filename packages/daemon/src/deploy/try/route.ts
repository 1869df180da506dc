import { refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { answerWithProgress } from '../../access/api/with-progress.ts';

const AT_ONCE = 4;

/** `POST /v1/try` answers with its progress, and works only while that answer is open. */
export function tryRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const closing = new AbortController();
  let underWay = 0;
  server.addHook('preClose', async () => closing.abort());
  serving(server, parts)('try', { knows, bodyLimit: 1_048_576 }, async ({ body, by, signal, reply }) => {
    const asked = { ...body, by: await by() };
    const remedy = 'Repeat the command when one of them has ended.';
    if (underWay >= AT_ONCE) return refused(refusal('queue-full', `${AT_ONCE} trials are under way.`, { remedy }));
    underWay += 1;
    return answerWithProgress(reply, (note) =>
      parts.try(asked, AbortSignal.any([signal, closing.signal]), ({ step, text, waitedMs }) => {
        if (waitedMs === undefined || text !== '') note({ schema: 'idunn.try-progress/v1', step, text });
      }),
    ).finally(() => (underWay -= 1));
  });
}
