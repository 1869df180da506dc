import { once } from 'node:events';
import { API_HEADER, API_VERSION, type LogEnd, type LogLine, type LogLines } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { chooseLogs, type LogChoice } from '../logs/choose-logs.ts';
import { send } from './answer.ts';
import type { ApiParts, LogRequest, TimedLine } from './parts.ts';

const LINES_LIMIT = 10_000;
const LINES_DEFAULT = 100;
const LINES = `a whole number from 0 to ${LINES_LIMIT}`;
/** The form of every activation id: a word that names one file and nothing above it. */
const ACTIVATION = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;

const ofMain = z.object({
  lines: z.coerce.number(LINES).int(LINES).min(0, LINES).max(LINES_LIMIT, LINES).optional(),
  activation: z.string().regex(ACTIVATION, 'the id of one launch, as idunn status shows it').optional(),
});
const ofAny = ofMain.extend({
  previous: z.stringbool('true or false').optional(),
  process: z.string().optional(),
  replica: z.coerce.number('a number from 1 on').int().min(1).optional(),
  since: z.iso.datetime({ offset: true, error: 'a time in ISO 8601' }).transform(Date.parse).optional(),
  follow: z.stringbool('true or false').optional(),
});

interface LogsRoute<Query extends z.ZodObject> {
  Params: { target: string };
  Querystring: { readonly [Name in keyof Query['shape']]?: string };
}
type Asked = FastifyRequest<{ Params: { target: string } }>;
export type KnowsTarget = (target: string) => Promise<Outcome<'known'>>;

/** `GET /v1/targets/:target/logs` and `…/logs/follow` for the main process, `…/logs/entries` for all. */
export function logsRoutes(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'logs'>,
  knows: KnowsTarget,
  knowsAtHome: KnowsTarget,
): void {
  async function choose(
    { params: { target }, query }: Asked,
    schema: z.ZodType<LogChoice>,
    defaults: LogChoice = {},
  ): Promise<ReturnType<typeof chooseLogs>> {
    const known = await knows(target);
    if (!known.ok) return known;
    const asked = schema.safeParse(query);
    if (asked.success) {
      const choice = { ...defaults, ...asked.data };
      const chosen = chooseLogs(target, await parts.logs.list(target), choice);
      // An earlier home shows what it has, but nothing would follow there.
      const here = chosen.ok && choice.follow !== true ? known : await knowsAtHome(target);
      return here.ok ? chosen : here;
    }
    const faults = asked.error.issues.map(({ path, message }) => `${path.join('.')} is ${message}`);
    return refused(refusal('request-invalid', faults.join('; ')));
  }

  async function stream(
    request: Asked,
    reply: FastifyReply,
    { asked, type }: { readonly asked: LogRequest; readonly type: string },
    textOf: (read: TimedLine | 'end') => string,
  ): Promise<FastifyReply> {
    reply.hijack();
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    reply.raw.writeHead(200, { 'content-type': `${type}; charset=utf-8`, [API_HEADER]: String(API_VERSION) });
    reply.raw.flushHeaders();
    try {
      for await (const read of parts.logs.read(request.params.target, asked, gone.signal)) {
        // A reader that does not read holds up its own log only.
        if (!reply.raw.write(textOf(read))) await once(reply.raw, 'drain', { signal: gone.signal });
      }
      reply.raw.end();
    } catch (fault) {
      // The answer has begun: its reader learns by the broken stream, never by one that stays open for ever.
      if (!gone.signal.aborted) request.log.error({ err: fault }, 'a log could not be read');
      reply.raw.destroy();
    }
    return reply;
  }

  server.get<LogsRoute<typeof ofMain>>('/v1/targets/:target/logs', async (request, reply) => {
    const { target } = request.params;
    const chosen = await choose(request, ofMain, { process: 'main' });
    if (!chosen.ok) return send(reply, chosen);
    const { activation, lines } = chosen.value;
    const tail = await parts.logs.tail(target, activation, lines ?? LINES_DEFAULT);
    const answer: LogLines = { schema: 'idunn.log/v1', target, activation, lines: [...tail] };
    return send(reply, ok(answer));
  });
  server.get<LogsRoute<typeof ofMain>>('/v1/targets/:target/logs/follow', async (request, reply) => {
    const chosen = await choose(request, ofMain, { process: 'main', lines: LINES_DEFAULT, follow: true });
    if (!chosen.ok) return send(reply, chosen);
    const answer = { asked: chosen.value, type: 'text/plain' };
    return stream(request, reply, answer, (read) => (read === 'end' ? '' : `${read.line}\n`));
  });
  server.get<LogsRoute<typeof ofAny>>('/v1/targets/:target/logs/entries', async (request, reply) => {
    const { target } = request.params;
    const chosen = await choose(request, ofAny);
    if (!chosen.ok) return send(reply, chosen);
    const end: LogEnd = { schema: 'idunn.log-end/v1', target, activation: chosen.value.activation };
    const answer = { asked: chosen.value, type: 'application/x-ndjson' };
    return stream(request, reply, answer, (read) => `${JSON.stringify(read === 'end' ? end : entry(target, read))}\n`);
  });
}

const entry = (target: string, { line, activation, process, replica, fromMs, toMs }: TimedLine): LogLine => ({
  schema: 'idunn.log-line/v1',
  target,
  line,
  activation,
  process,
  ...(replica === undefined ? {} : { replica }),
  writtenAfter: new Date(fromMs).toISOString(),
  writtenBefore: new Date(toMs).toISOString(),
});
