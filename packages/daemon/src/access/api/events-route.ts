import type { ServerResponse } from 'node:http';
import { refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { beginEvents } from './answer.ts';
import type { ApiParts } from './deps.ts';
import type { EventLog, NumberedEvent } from './event-log.ts';
import { visitors } from './requester.ts';
import { serving } from './serve.ts';
import { transactionAnswerOf } from './views.ts';

/** The daemon disconnects a client that falls this far behind. The client reconnects and gets the rest. */
const UNREAD_LIMIT_BYTES = 4 * 1024 * 1024;

/** `GET /v1/events`: server-sent events. A client that reconnects misses none. */
export function eventsRoute(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'engine' | 'requester' | 'watching' | 'deploymentLogs'>,
  log: EventLog,
): void {
  const openStreams = new Set<ServerResponse>();
  server.addHook('preClose', () => {
    for (const stream of openStreams) stream.end();
  });
  const serve = serving(server, parts);
  serve('followEvents', {}, async ({ query, request, reply }) => {
    const { target, region, output } = query;
    const { sees, rights } = visitors.get(request.raw) ?? {};
    let { transaction } = query;
    const isWanted = ({ event }: NumberedEvent): boolean =>
      (sees === undefined || (event.event !== 'region' && sees(event.target))) &&
      (event.event !== 'region' || region === 'true') &&
      (transaction === undefined || event.transaction === transaction) &&
      (target === undefined || event.target === target);

    const lastId = request.headers['last-event-id'];
    // A client that reconnects gets the events that it missed. If `missed` is `null`, a client that follows a
    // transaction gets a snapshot of it instead.
    const missed = typeof lastId === 'string' ? log.since(lastId) : null;
    // Subscribe before reading the snapshot, so that an event in between is sent twice and not lost.
    const progress = output === 'true' && transaction !== undefined ? log.progressOf(transaction) : null;
    const earlyEvents: NumberedEvent[] = [];
    const unsubscribeEarly = log.subscribe((numbered) => earlyEvents.push(numbered));
    const snapshot = missed === null && transaction !== undefined ? await parts.engine.transaction(transaction) : null;
    unsubscribeEarly();
    if (missed === null && transaction !== undefined && snapshot === null) {
      return refused(refusal('transaction-unknown', `no transaction ${transaction} is kept`));
    }

    // Use the full id from here on, because the query may have had only its first digits.
    transaction = snapshot?.id ?? transaction;
    const stream = beginEvents(reply);
    const storedLog = snapshot && output === 'steps' ? parts.deploymentLogs?.read(snapshot.target, snapshot.id) : null;
    if (snapshot !== null && (storedLog ?? progress))
      stream.write(`event: output\ndata: ${JSON.stringify(storedLog ?? progress)}\n\n`);
    if (snapshot !== null) stream.write(`event: snapshot\ndata: ${JSON.stringify(transactionAnswerOf(snapshot))}\n\n`);

    const send = (numbered: NumberedEvent): void => {
      if (!isWanted(numbered)) return;
      stream.write(`id: ${numbered.id}\ndata: ${JSON.stringify(numbered.event)}\n\n`);
      if (stream.writableLength > UNREAD_LIMIT_BYTES) stream.destroy();
    };
    // Skip the progress events if the stored log was sent, because it has those lines already.
    for (const numbered of missed ?? earlyEvents) if (!storedLog || numbered.event.event !== 'progress') send(numbered);
    const unsubscribe = log.subscribe(send);

    // Only a command counts as following a deployment. An open dashboard must not suppress the notice of a failure.
    const isCommand = rights === undefined || rights === 'tenant';
    const unfollow = isCommand && transaction !== undefined ? parts.watching?.follow(transaction) : null;
    openStreams.add(stream);
    stream.on('close', () => {
      unsubscribe();
      unfollow?.();
      openStreams.delete(stream);
    });
    return null;
  });
}
