import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { duplexPair, pipeline } from 'node:stream';
import { API_HEADER, API_VERSION } from '@idunn/client';
import { ok, refusal, refused } from '@idunn/kernel';
import { routeOf } from '@idunn/schemas/calls';
import type { FastifyInstance } from 'fastify';
import { send } from '../../access/api/answer.ts';
import type { ApiParts } from '../../access/api/deps.ts';
import { visitors } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { answerWithProgress } from '../../access/api/with-progress.ts';
import type { Looks } from './looks.ts';

const BYTES = 'application/octet-stream';
/** The most connections of browsers that relays may have open, for all copies together. */
const CONNECTIONS_LIMIT = 256;

export function lookRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  function looks(): Looks {
    if (parts.looks === undefined) throw new TypeError('this API has no hosts');
    return parts.looks;
  }
  const serve = serving(server, parts);
  serve('look', { knows }, async ({ params: { target }, body: { origin, holds = false }, signal, reply }) =>
    answerWithProgress(reply, async (note) => {
      const opened = await looks().open(target, {
        origin,
        holds,
        signal,
        session: visitors.get(reply.request.raw)?.session,
        progress: ({ step, text }) => void (text === '' || note({ schema: 'idunn.look-progress/v1', step, text })),
      });
      if (!opened.ok) return opened;
      if (!holds) return ok(opened.value.address);
      note(opened.value.address);
      return ok({ schema: 'idunn.look-ended/v1', because: await opened.value.ended });
    }),
  );
  serve('discard', { knows }, async ({ params: { target }, body: { release }, by }) => {
    const discarded = await parts.engine.discard({ target, release, ...(await by()) });
    if (!discarded.ok) return discarded;
    looks().end(target, 'Its version was discarded.');
    parts.forge?.hearDiscard?.(target);
    return ok({ schema: 'idunn.discarded/v1', target, release });
  });
  connectionRoute(server, looks);
}

/**
 * A relay sends all that a browser writes as one request's body, and gets the copy's bytes as the response. So a
 * WebSocket passes wherever the API does: over ssh, and to another member of a region.
 */
function connectionRoute(server: FastifyInstance, looks: () => Looks): void {
  const open = new Set<ServerResponse>();
  let gateway: Server | undefined;
  server.addHook('preClose', async () => open.forEach((response) => void response.destroy()));

  function carry(request: IncomingMessage, response: ServerResponse): void {
    gateway ??= process
      .getBuiltinModule('node:http')
      .createServer((asked, answer) => void (looks().answer(asked, answer) || answer.writeHead(404).end()))
      .on('upgrade', (...upgrade) => looks().upgrade(...upgrade));
    const [inner, outer] = duplexPair();
    open.add(response);
    response.on('close', () => {
      open.delete(response);
      inner.destroy();
    });
    inner.on('close', () => outer.push(null));
    for (const side of [inner, outer]) side.on('error', () => response.destroy());
    response.writeHead(200, { 'content-type': BYTES, connection: 'close', [API_HEADER]: API_VERSION }).flushHeaders();
    pipeline(request, outer, response, () => {});
    gateway.emit('connection', inner);
  }

  void server.register(async (scope) => {
    scope.addContentTypeParser(BYTES, (_request, _body, done) => done(null));
    scope.post(routeOf('connectToLook').path, async ({ raw }, reply) => {
      if (open.size >= CONNECTIONS_LIMIT)
        return send(reply, refused(refusal('queue-full', `${CONNECTIONS_LIMIT} connections to copies are open.`)));
      carry(raw, reply.hijack().raw);
      return reply;
    });
  });
}
