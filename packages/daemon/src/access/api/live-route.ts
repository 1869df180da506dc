import { pipeline } from 'node:stream/promises';
import type { FastifyInstance } from 'fastify';
import { beginEvents } from './answer.ts';
import type { ApiParts } from './deps.ts';
import { type EventLog, splitId } from './event-log.ts';
import { type LiveStep, LiveWatch } from './live-watch.ts';
import { type ApiVisitor, visitors } from './requester.ts';
import { serving } from './serve.ts';

/** `GET /v1/live`: the status as server-sent events, first in full and then as changes. */
export function liveRoute(server: FastifyInstance, parts: ApiParts, events: EventLog): LiveWatch {
  const watch = new LiveWatch(parts);
  const closing = new AbortController();
  const unsubscribe = events.subscribe(({ event }) => {
    if (event.event !== 'progress' && typeof event.target === 'string') watch.touch(event.target);
  });
  server.addHook('preClose', () => {
    unsubscribe();
    closing.abort();
  });

  const serve = serving(server, parts);
  serve('followStatus', {}, async ({ request, reply, signal: clientGone }) => {
    const [daemonId, version] = splitId(String(request.headers['last-event-id']));
    const stream = beginEvents(reply);
    const signal = AbortSignal.any([clientGone, closing.signal]);
    const visitor = visitors.get(request.raw);
    const steps = visitor?.services
      ? followVisible(watch, visitor, signal)
      : watch.follow(daemonId === events.daemonId ? version : null, signal);
    const texts = asEvents(steps, events.daemonId, visitor);
    await pipeline(texts, stream, { signal }).catch((err: unknown) => {
      if (!signal.aborted) request.log.error({ err }, 'the live status cannot be read');
    });
    return null;
  });
  return watch;
}

/** Follows the status for a person who sees only some services. Resends all of it whenever that set changes. */
async function* followVisible(watch: LiveWatch, visitor: ApiVisitor, signal: AbortSignal): AsyncGenerator<LiveStep> {
  let visible = String(visitor.services);
  for await (const step of watch.follow(null, signal)) {
    const before = visible;
    visible = String(visitor.services);
    yield visible === before ? step : watch.whole();
  }
}

async function* asEvents(
  steps: AsyncIterable<LiveStep>,
  daemonId: string,
  visitor?: ApiVisitor,
): AsyncGenerator<string> {
  for await (const { messages, version } of steps) {
    for (const message of messages) {
      const visibleMessage = visitor?.narrow?.('GET /v1/live', message) ?? message;
      yield `${message.complete ? `id: ${daemonId}:${version}\n` : ''}data: ${JSON.stringify(visibleMessage)}\n\n`;
    }
  }
}
