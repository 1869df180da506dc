import { type AccessLine } from '@idunn/client';
import type { AccessRecord } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { streamLog } from '../../access/api/logs-route.ts';
import { whereElse } from '../../access/api/region-routes.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { isSearch, searchLog } from '../../monitoring/logs/search.ts';

export function routeSettingsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  // Any member of a region may set maintenance while the service's home does not answer.
  const knowsInRegion: KnowsTarget = async (target) =>
    whereElse(parts, target) === null ? knows(target) : ok('known');
  serve('setMaintenance', { knows: knowsInRegion }, async ({ params, body, by }) =>
    (parts.region?.setMaintenance ?? parts.routes.setMaintenance)(params.target, body.on, await by()),
  );
  serve('readAccessLog', { knows }, async (request) => {
    const { text: _text, until: _until, status: _status, lines: last, ...range } = request.query;
    const choice = last === undefined || isSearch(request.query) ? range : { ...range, lines: last };
    const log = await parts.routes.accessLog(request.params.target, choice, request.signal);
    if (!log.ok) return log;
    const matches = searchLog<AccessRecord>(log.value, request.query, (record) =>
      'path' in record ? { ...record, text: record.path } : record,
    );
    return streamLog(request, 'application/x-ndjson', matches, (batch) => {
      const lines: AccessLine[] = Array.isArray(batch)
        ? batch.map(lineOf)
        : [{ schema: 'idunn.access-end/v1', ...batch }];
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
