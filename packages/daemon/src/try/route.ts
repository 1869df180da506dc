import { API_HEADER, API_VERSION } from '@idunn/client';
import { refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { problemOf } from '../api/answer.ts';
import type { ApiParts } from '../api/deps.ts';
import { type KnowsTarget, serving } from '../api/serve.ts';

const AT_ONCE = 4;
const UNSENT_BYTES = 1_048_576;

/** `POST /v1/try` answers with its progress, and works only while that answer is open. */
export function tryRoute(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const closing = new AbortController();
  let underWay = 0;
  server.addHook('preClose', async () => closing.abort());
  serving(server, parts)('try', { knows, bodyLimit: 1_048_576 }, async ({ body, by, signal, request, reply }) => {
    const asked = { ...body, by: await by() };
    const remedy = 'Repeat the command when one of them has ended.';
    if (underWay >= AT_ONCE) return refused(refusal('queue-full', `${AT_ONCE} trials are under way.`, { remedy }));
    underWay += 1;
    const { raw } = reply.hijack();
    raw.writeHead(200, { 'content-type': 'application/x-ndjson', [API_HEADER]: API_VERSION }).flushHeaders();
    const done = await parts
      .try(asked, AbortSignal.any([signal, closing.signal]), (note) => {
        if (note.waitedMs !== undefined && note.text === '') return;
        const line = JSON.stringify({ schema: 'idunn.try-progress/v1', step: note.step, text: note.text });
        if (raw.writableLength < UNSENT_BYTES) raw.write(`${line}\n`);
      })
      .catch((fault: unknown) => {
        request.log.error({ err: fault }, 'a trial hit an internal error');
        return refused(refusal('daemon-failed', String(fault)));
      });
    underWay -= 1;
    raw.end(`${JSON.stringify(done.ok ? done.value : problemOf(done.refusal))}\n`);
    return null;
  });
}
