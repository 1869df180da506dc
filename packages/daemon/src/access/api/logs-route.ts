import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { API_HEADER, API_VERSION, type LogEnd, type LogLine } from '@idunn/client';
import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';
import { chooseLogs, type LogChoice } from '../../monitoring/logs/choose-logs.ts';
import { healthChecksOf } from '../../monitoring/logs/health-checks.ts';
import { isOfError, type MarkedLine, markLines } from '../../monitoring/logs/marks.ts';
import { isSearch, type Searchable, searchLog } from '../../monitoring/logs/search.ts';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, type ParsedRequest, serving } from './serve.ts';

const LINES_DEFAULT = 100;
/** How many lines are read to find those that are not health checks. This covers about eleven hours of checks. */
const LINES_WITH_CHECKS = 20_000;

/** `GET /v1/targets/:target/logs` and `…/logs/follow` for the main process, `…/logs/entries` for all. */
export function logsRoutes(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'logs' | 'revisionOfLaunch' | 'lastServedPlan' | 'routes' | 'clock' | 'timers' | 'requester'>,
  knows: KnowsTarget,
  knowsAtHome: KnowsTarget,
): void {
  async function choose(target: string, choice: LogChoice): Promise<ReturnType<typeof chooseLogs>> {
    const chosen = chooseLogs(target, await parts.logs.list(target), choice);
    // A former home can show its old logs, but has no new lines to follow.
    const here = chosen.ok && choice.follow !== true ? chosen : await knowsAtHome(target);
    return here.ok ? chosen : here;
  }

  const serve = serving(server, parts);
  serve('getLog', { knows }, async ({ params: { target }, query }) => {
    const chosen = await choose(target, { process: 'main', ...query });
    if (!chosen.ok) return chosen;
    const { activation } = chosen.value;
    const lines = await parts.logs.tail(target, activation, chosen.value.lines ?? LINES_DEFAULT);
    return ok({ schema: 'idunn.log/v1', target, activation, lines });
  });
  serve('followLog', { knows }, async (asked) => {
    const { target } = asked.params;
    const chosen = await choose(target, { process: 'main', lines: LINES_DEFAULT, follow: true, ...asked.query });
    if (!chosen.ok) return chosen;
    const lines = parts.logs.read(target, chosen.value, asked.signal);
    return streamLog(asked, 'text/plain', lines, (read) => (read === 'end' ? '' : `${read.line}\n`));
  });
  serve('readLogs', { knows }, async (asked) => {
    const { target } = asked.params;
    const chosen = await choose(target, asked.query);
    if (!chosen.ok) return chosen;
    const end: LogEnd = { schema: 'idunn.log-end/v1', target, activation: chosen.value.activation };
    const plan = asked.query.hideChecks ? await parts.lastServedPlan?.(target) : undefined;
    const isHealthCheck = plan === undefined ? null : healthChecksOf(plan, parts, asked.signal);
    const last = isHealthCheck === null ? chosen.value.lines : LINES_WITH_CHECKS;
    const lines = parts.logs.read(
      target,
      { ...chosen.value, lines: isSearch(asked.query) ? null : last },
      asked.signal,
    );
    const revisions = new Map<string, string | undefined>();
    return streamLog(
      asked,
      'application/x-ndjson',
      searchLog<MarkedLine>(markLines(lines, isHealthCheck), asked.query, searchable),
      async (read) => {
        if (!Array.isArray(read)) return `${JSON.stringify({ ...end, ...read })}\n`;
        for (const { activation } of read) {
          if (!revisions.has(activation)) revisions.set(activation, await parts.revisionOfLaunch?.(activation));
        }
        return read
          .map((one) => `${JSON.stringify({ ...entry(target, one), revision: revisions.get(one.activation) })}\n`)
          .join('');
      },
    );
  });
}

/** Streams the text of each item, as fast as the client reads. */
export async function streamLog<Item>(
  { request, reply, signal }: Pick<ParsedRequest<'readLogs'>, 'request' | 'reply' | 'signal'>,
  type: string,
  items: AsyncIterable<Item>,
  textOf: (item: Item) => string | Promise<string>,
): Promise<null> {
  reply.hijack();
  reply.raw.writeHead(200, { 'content-type': `${type}; charset=utf-8`, [API_HEADER]: String(API_VERSION) });
  reply.raw.flushHeaders();
  try {
    for await (const item of items) {
      if (!reply.raw.write(await textOf(item))) await once(reply.raw, 'drain', { signal });
    }
    reply.raw.end();
  } catch (fault) {
    // The status is already sent, so a broken connection is the only way to report the fault.
    if (!signal.aborted && refusalOfAgent(fault) === null) request.log.error({ err: fault }, 'a log could not be read');
    reply.raw.destroy();
  }
  return null;
}

const searchable = (line: MarkedLine): Searchable => ({
  text: stripVTControlCharacters(line.line),
  atMs: line.fromMs,
  isError: isOfError(line),
  isCheck: line.mark === 'health-check',
});

const entry = (target: string, { line, activation, process, replica, mark, fromMs, toMs }: MarkedLine): LogLine => ({
  schema: 'idunn.log-line/v1',
  target,
  line,
  activation,
  process,
  ...(replica === undefined ? {} : { replica }),
  ...(mark && { mark }),
  writtenAfter: new Date(fromMs).toISOString(),
  writtenBefore: new Date(toMs).toISOString(),
});
