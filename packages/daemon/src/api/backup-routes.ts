import type { FastifyInstance } from 'fastify';
import { NOT_CONFIGURED } from '../offsite/settings.ts';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

/** A backup moves neither lease nor route, so it is not a transaction. It is aborted if its client disconnects. */
export function backupRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: KnowsTarget,
  knowsAtHome: KnowsTarget,
): void {
  const { backups, offsite } = parts;
  const serve = serving(server, parts);
  serve('backUp', { knows: knowsAtHome }, async ({ body, by, signal }) => backups.take(body, await by(), signal));
  serve('verifyBackup', { knows }, ({ body, signal }) => backups.check(body.target, body.file, signal));
  serve('listBackups', { knows }, ({ params }) => backups.list(params.target));
  serve('getOffsite', {}, async () => offsite?.list() ?? NOT_CONFIGURED);
  serve('initOffsite', {}, async ({ body }) => offsite?.init(body) ?? NOT_CONFIGURED);
  serve('backUpOffsite', {}, async ({ by, signal }) => offsite?.backUp(await by(), signal) ?? NOT_CONFIGURED);
}
