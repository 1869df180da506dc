import { once } from 'node:events';
import { API_HEADER, API_VERSION } from '@idunn/client';
import type { FastifyInstance } from 'fastify';
import { forRestore } from '../../data/backups/for-restore.ts';
import { backupsAfter, withBackupPath } from '../../data/backups/own-backup.ts';
import { backupPathRoutes } from '../../data/backups/path-routes.ts';
import { initFromPage } from '../../data/offsite/from-page.ts';
import { NOT_CONFIGURED } from '../../data/offsite/settings.ts';
import type { ApiParts } from './deps.ts';
import { hiddenUntilMs } from './history.ts';
import { isSession } from './requester.ts';
import { type KnowsTarget, serving } from './serve.ts';
import { answerWithCopyProgress } from './with-progress.ts';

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
  serve('followBackup', { knows: knowsAtHome }, async ({ params: { target }, body, by, signal, reply }) => {
    const requester = await by();
    return answerWithCopyProgress(reply, () => backups.take({ ...body, target }, requester, signal));
  });
  backupPathRoutes(server, parts, knowsAtHome);
  serve('verifyBackup', { knows }, async ({ body, request, signal }) => {
    const located = await withBackupPath(parts, body, await hiddenUntilMs(parts, request, body.target));
    return located.ok ? backups.check(body.target, located.value.file, signal) : located;
  });
  serve('tryBackup', { knows }, async ({ body, request, by, signal }) => {
    const located = await withBackupPath(parts, body, await hiddenUntilMs(parts, request, body.target));
    if (!located.ok) return located;
    return forRestore(parts, body.target, async () => backups.try({ ...located.value, by: await by() }, signal));
  });
  serve('openBackup', { knows }, async ({ body, request, by, signal, reply }) => {
    const located = await withBackupPath(parts, body, await hiddenUntilMs(parts, request, body.target));
    if (!located.ok) return located;
    const ended = await backups.open({ ...located.value, by: await by() }, signal, async (opened, ending) => {
      // The answer is one line of JSON. The connection then stays open until `ending` is aborted.
      reply.hijack();
      const headers = { 'content-type': 'application/x-ndjson', connection: 'close', [API_HEADER]: API_VERSION };
      reply.raw.writeHead(200, headers).write(`${JSON.stringify(opened)}\n`);
      if (!ending.aborted) await once(ending, 'abort');
      reply.raw.end();
    });
    return ended.ok || reply.sent ? null : ended;
  });
  serve('listBackups', { knows }, async ({ params: { target }, request }) =>
    backupsAfter(parts, target, await hiddenUntilMs(parts, request, target)),
  );
  serve('getOffsite', {}, async () => offsite?.list() ?? NOT_CONFIGURED);
  serve('initOffsite', {}, async ({ body, request, by }) => {
    if (offsite === undefined) return NOT_CONFIGURED;
    return isSession(request) ? initFromPage(parts.domains.context, offsite, { body, by }) : offsite.init(body);
  });
  serve('importService', {}, async ({ body, by }) => offsite?.importService(body, await by()) ?? NOT_CONFIGURED);
  serve('followOffsiteBackup', {}, async ({ by, signal, reply }) => {
    const requester = await by();
    return answerWithCopyProgress(reply, async () => offsite?.backUp(requester, signal) ?? NOT_CONFIGURED);
  });
  serve('backUpOffsite', {}, async ({ by, signal, request }) => {
    // Leaving the page must not cancel this, or a new bucket would get only the older backups.
    return offsite?.backUp(await by(), isSession(request) ? undefined : signal) ?? NOT_CONFIGURED;
  });
}
