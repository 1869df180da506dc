import { type AccessLine } from '@idunn/client';
import type { AccessRecord } from '@idunn/drivers';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../api/deps.ts';
import { streamLog } from '../api/logs-route.ts';
import { type KnowsTarget, serving } from '../api/serve.ts';

export function routeSettingsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('setMaintenance', { knows }, async ({ params, body, by }) =>
    parts.routes.setMaintenance(params.target, body.on, await by()),
  );
  serve('readAccessLog', { knows }, async (asked) => {
    const log = await parts.routes.accessLog(asked.params.target, asked.query, asked.signal);
    if (!log.ok) return log;
    return streamLog(asked, 'application/x-ndjson', log.value, (read) => {
      const lines: AccessLine[] = read === 'end' ? [{ schema: 'idunn.access-end/v1' }] : read.map(lineOf);
      return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
    });
  });
}

function lineOf({ atMs, ...rest }: AccessRecord): AccessLine {
  const at = new Date(atMs).toISOString();
  return 'dropped' in rest
    ? { schema: 'idunn.access-gap/v1', at, ...rest }
    : { schema: 'idunn.access-line/v1', at, ...rest };
}
