import type { IncomingMessage } from 'node:http';
import { type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { invalid, send } from './answer.ts';

const BYTES = 'application/octet-stream';
/** An upload that stalls this long is aborted. */
const STALL_MS = 300_000;

export interface Upload {
  readonly request: FastifyRequest<{ Params: Record<string, string>; Querystring: Record<string, string | undefined> }>;
  /** The body, readable once and with backpressure. Throws if the sender disconnects or exceeds the limit. */
  readonly bytes: AsyncIterable<Buffer>;
  /** Aborts when `bytes` throws, or the sender is gone. */
  readonly signal: AbortSignal;
}

/**
 * A route whose body is a stream of bytes, which is never held in memory. `take` may refuse before it has read any of
 * them. If `bytes` throws, the response reports that error whatever `take` returns.
 */
export function uploadRoute<T>(
  server: FastifyInstance,
  { path, limitBytes }: { readonly path: string; readonly limitBytes: number },
  take: (upload: Upload) => Promise<Outcome<T>>,
): void {
  void server.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser(BYTES, (_request, _body, done) => done(null));
    scope.post(path, async (request: Upload['request'], reply) => {
      if (request.headers['content-type'] !== BYTES) return invalid(reply, `the body is ${BYTES}`);
      const over = new AbortController();
      reply.raw.on('close', () => over.abort());
      const broken: Refusal[] = [];
      const bytes = bounded(request.raw, limitBytes, (why) => {
        broken.push(why);
        over.abort();
      });
      try {
        if (Number(request.headers['content-length']) > limitBytes) return send(reply, refused(tooLarge(limitBytes)));
        const taken = await take({ request, bytes, signal: over.signal });
        return send(reply, broken[0] === undefined ? taken : refused(broken[0]));
      } catch (error) {
        if (broken[0] === undefined) throw error;
        return send(reply, refused(broken[0]));
      } finally {
        // Discard the rest of the body. Closing now could keep the response from reaching the sender.
        void bytes.return(undefined).then(() => request.raw.resume());
      }
    });
  });
}

async function* bounded(
  body: IncomingMessage,
  limitBytes: number,
  broke: (why: Refusal) => void,
): AsyncGenerator<Buffer, undefined> {
  const { socket } = body;
  let count = 0;
  try {
    socket.setTimeout(STALL_MS);
    for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      count += chunk.length;
      if (count > limitBytes) throw new RangeError(`more than ${limitBytes} bytes`);
      // Pause the timeout, because a slow consumer is not the sender's fault.
      socket.setTimeout(0);
      yield chunk;
      socket.setTimeout(STALL_MS);
    }
  } catch (error) {
    broke(count > limitBytes ? tooLarge(limitBytes) : refusal('upload-incomplete', `It ended after ${count} bytes.`));
    throw error;
  } finally {
    socket.setTimeout(0);
  }
}

const tooLarge = (limitBytes: number): Refusal =>
  refusal('upload-too-large', `The upload is larger than ${limitBytes} bytes.`);
