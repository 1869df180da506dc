import { API_HEADER, API_VERSION } from '@idunn/client';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { withCopyProgress } from '@idunn/kernel/helper';
import type { FastifyReply } from 'fastify';
import { problemOf } from './answer.ts';

const UNSENT_BYTES = 1_048_576;

/** Answers with a line of JSON for each note, and then with the result or the refusal. A slow reader misses notes. */
export async function answerWithProgress(
  reply: FastifyReply,
  work: (note: (line: object) => void) => Promise<Outcome<object>>,
): Promise<null> {
  const { raw } = reply.hijack();
  raw.writeHead(200, { 'content-type': 'application/x-ndjson', [API_HEADER]: API_VERSION }).flushHeaders();
  const done = await work((line) => {
    if (raw.writableLength < UNSENT_BYTES) raw.write(`${JSON.stringify(line)}\n`);
  }).catch((fault: unknown) => {
    reply.log.error({ err: fault }, 'a request hit an internal error');
    return refused(refusal('daemon-failed', String(fault)));
  });
  raw.end(`${JSON.stringify(done.ok ? done.value : problemOf(done.refusal))}\n`);
  return null;
}

/** Answers like `answerWithProgress`, with the progress of the copies that `work` makes. */
export const answerWithCopyProgress = (reply: FastifyReply, work: () => Promise<Outcome<object>>): Promise<null> =>
  answerWithProgress(reply, (note) =>
    withCopyProgress(({ text }) => note({ schema: 'idunn.copy-progress/v1', text }), work),
  );
