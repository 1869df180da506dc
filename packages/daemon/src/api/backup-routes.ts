import { once } from 'node:events';
import { API_HEADER, API_VERSION } from '@idunn/client';
import type { FastifyInstance } from 'fastify';
import { withBackupPath } from '../backups/own-backup.ts';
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
  serve('verifyBackup', { knows }, async ({ body, signal }) => {
    const found = await withBackupPath(parts, body);
    return found.ok ? backups.check(body.target, found.value.file, signal) : found;
  });
  serve('tryBackup', { knows }, async ({ body, by, signal }) => {
    const found = await withBackupPath(parts, body);
    return found.ok ? backups.try({ ...found.value, by: await by() }, signal) : found;
  });
  serve('openBackup', { knows }, async ({ body, by, signal, reply }) => {
    const found = await withBackupPath(parts, body);
    if (!found.ok) return found;
    const ended = await backups.open({ ...found.value, by: await by() }, signal, async (opened, ending) => {
      reply.hijack();
      const headers = { 'content-type': 'application/x-ndjson', connection: 'close', [API_HEADER]: API_VERSION };
      reply.raw.writeHead(200, headers).write(`${JSON.stringify(opened)}\n`);
      if (!ending.aborted) await once(ending, 'abort');
      reply.raw.end();
    });
    return ended.ok || reply.sent ? null : ended;
  });
  serve('listBackups', { knows }, ({ params }) => backups.list(params.target));
  serve('getOffsite', {}, async () => offsite?.list() ?? NOT_CONFIGURED);
  serve('initOffsite', {}, async ({ body }) => offsite?.init(body) ?? NOT_CONFIGURED);
  serve('backUpOffsite', {}, async ({ by, signal }) => offsite?.backUp(await by(), signal) ?? NOT_CONFIGURED);
}
