import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { API_HEADER, API_VERSION, type DeepReadonly, type ExecEvent } from '@idunn/client';
import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { type ExecSession, sendInput } from './service.ts';

/** The limit for one base64 chunk of input. */
export const INPUT_LIMIT_BYTES = 256 * 1024;
export const EVENT_HEADERS = {
  'content-type': 'application/x-ndjson',
  connection: 'close',
  [API_HEADER]: String(API_VERSION),
};
const schema = 'idunn.exec-event/v1';

/**
 * `POST /v1/execs` streams the command's events, and the command ends when that response closes. Input uses separate
 * requests, so that a signal never waits behind unread bytes.
 */
export function execRoutes(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'execs' | 'requester'>,
  knows: KnowsTarget,
): void {
  const sessions = new Map<string, ExecSession>();
  const closing = new AbortController();
  server.addHook('preClose', async () => {
    closing.abort();
    await Promise.allSettled([...sessions.values()].map(({ ended }) => ended));
  });

  const serve = serving(server, parts);
  serve('exec', { knows }, async ({ body, by, signal, request, reply }) => {
    const started = await parts.execs.start(body, await by());
    if (!started.ok) return started;
    const session = started.value;
    const over = AbortSignal.any([signal, closing.signal]);
    const end = (): void => session.end(closing.signal.aborted ? 'daemon-stopped' : 'caller-gone');
    over.addEventListener('abort', end);
    if (over.aborted) end();
    sessions.set(session.run, session);
    reply.hijack();
    try {
      await tell(session, reply.raw, over);
      // A caller that does not read must not keep the daemon from stopping.
      if (closing.signal.aborted && reply.raw.writableLength > 0) reply.raw.destroy();
    } catch (fault) {
      request.log.error({ err: fault }, 'a command could not be followed');
      reply.raw.destroy();
    }
    sessions.delete(session.run);
    return null;
  });

  serve('sendExecInput', { bodyLimit: INPUT_LIMIT_BYTES }, async ({ params: { run }, body }) => {
    const session = sessions.get(run);
    if (session === undefined) return refused(refusal('exec-unknown', `${run} does not run.`));
    return ok({ taken: await sendInput(session, body) });
  });
}

async function tell(session: ExecSession, response: ServerResponse, over: AbortSignal): Promise<void> {
  const write = (event: DeepReadonly<ExecEvent>): boolean => response.write(`${JSON.stringify(event)}\n`);
  const relay = async (event: 'stdout' | 'stderr', output: Readable | null): Promise<void> => {
    for await (const bytes of (output ?? []) as AsyncIterable<Buffer>) {
      if (response.destroyed || (over.aborted && response.writableNeedDrain)) continue;
      // A caller that does not read holds up its own command only.
      if (!write({ schema, event, data: bytes.toString('base64') })) {
        await once(response, 'drain', { signal: over }).catch(() => {});
      }
    }
  };
  response.writeHead(200, EVENT_HEADERS);
  write({ schema, event: 'started', run: session.run, activation: session.activation, terminal: session.hasTerminal });
  const [end] = await Promise.all([session.ended, relay('stdout', session.stdout), relay('stderr', session.stderr)]);
  write({ schema, event: 'ended', ...end });
  response.end();
}
