// The routes that download and upload a backup, and delete an upload.

import { basename } from 'node:path';
import { finished } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type Ids, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { routeOf } from '@idunn/schemas/calls';
import { backupPieceQuery } from '@idunn/schemas/shapes';
import { isUploadedBackup } from '@idunn/stores';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { readQuery, send } from '../../access/api/answer.ts';
import type { ApiParts } from '../../access/api/deps.ts';
import { hiddenUntilMs } from '../../access/api/history.ts';
import { isSession, whoAsks } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { uploadRoute } from '../../access/api/upload.ts';
import { whyReachesMachine } from '../../apps/project-binding/machine-grants.ts';
import { backupOfServer } from '../../core/fleet/apps.ts';
import { readRecord } from '../../core/records.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { depsOf } from './api-deps.ts';
import { BackupDownloads } from './downloads.ts';
import { forRestore } from './for-restore.ts';
import { withBackupPath } from './own-backup.ts';
import { BackupUploads } from './uploads.ts';

/** The largest piece of an upload. By default, nginx accepts no larger request. */
const PIECE_LIMIT_BYTES = 1024 * 1024;

/** The file name of a download. It goes into a header, so odd characters from an operator's renaming are replaced. */
const nameOf = (file: string): string =>
  basename(file)
    .replace(/\.parts$/, '.tar.gz')
    .replaceAll(/[^\w.-]/g, '_');

export function backupTransferRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const { timers } = parts;
  const ids: Ids = { fresh: (prefix) => depsOf(parts).context.machine.ids.fresh(prefix) };
  const [downloads, uploads] = [new BackupDownloads({ timers, ids }), new BackupUploads(timers)];
  server.addHook('preClose', async () => {
    downloads.close();
    uploads.close();
  });
  const serve = serving(server, parts);

  serve('prepareDownload', { knows }, async ({ params: { target }, body, request, by }) => {
    const found = await withBackupPath(parts, { ...body, target }, await hiddenUntilMs(parts, request, target));
    if (!found.ok) return found;
    const host = await depsOf(parts).keeper.backupsOf(target);
    if (!host.ok) return host;
    const [{ file }, { actor }] = [found.value, await by()];
    const ticket = await downloads.prepare({ target, file, actor }, host.value.read(target, file));
    return ticket.ok ? ok({ schema: 'idunn.backup-download/v1', ticket: ticket.value, name: nameOf(file) }) : ticket;
  });

  // The gate lets this request in without the session's key, so it must tell nothing before the ticket is checked.
  serve('downloadBackup', {}, async ({ params: { target }, query, by, reply }) => {
    const requester = await by();
    const download = downloads.redeem(query.ticket, { target, actor: requester.actor });
    if (!download.ok) return download;
    const { file, content } = download.value;
    finished(reply.raw, () => content.destroy());
    await depsOf(parts).keeper.record(requester, 'backup.downloaded', target, { file });
    void reply.type('application/octet-stream').header('content-disposition', `attachment; filename="${nameOf(file)}"`);
    void send(reply, ok(content));
    return null;
  });

  serve('deleteUpload', { knows }, async ({ params: { target }, body, by }) => {
    // Only the name counts, so that a path cannot lead outside the service's own backups.
    const found = await withBackupPath(parts, { target, file: basename(body.file) });
    if (!found.ok) return found;
    const [{ file }, { context, keeper }] = [found.value, depsOf(parts)];
    if (!isUploadedBackup(file)) {
      const remedy = 'Choose a backup that is listed as “Uploaded”.';
      return refused(refusal('request-invalid', `${basename(file)} was not uploaded, so it stays.`, { remedy }));
    }
    if ((await readRecord(context.store, 'target', target))?.queue[0] !== undefined)
      return refused(refusal('deployment-under-way', `A change of ${target} is running, and may need this backup.`));
    const host = await keeper.backupsOf(target);
    const removed = host.ok ? await host.value.remove(target, file).then(() => ok(null), asRefused) : host;
    if (!removed.ok) return removed;
    await keeper.record(await by(), 'backup.upload-deleted', target, { file });
    return parts.backups.list(target);
  });

  uploadRoute(server, { ...routeOf('uploadBackup'), limitBytes: PIECE_LIMIT_BYTES }, async ({ request, bytes }) => {
    const { target = '' } = request.params;
    const query = readQuery(backupPieceQuery, request.query);
    if (!query.ok) return query;
    const { size, offset } = query.value;
    const piece = { ...query.value, bytes: await buffer(bytes) };
    const known = offset === 0 ? await knows(target) : null;
    if (known?.ok === false) return known;
    const added = await uploads.add(target, piece, (content, signal) =>
      forRestore(parts, target, () => keepUpload(parts, { request, target, size }, content, signal)),
    );
    return added.ok ? ok({ schema: 'idunn.backup-upload/v1', ...added.value }) : added;
  });
}

async function keepUpload(
  parts: ApiParts,
  { request, target, size }: Readonly<{ request: FastifyRequest; target: string; size: number }>,
  content: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<Outcome<string>> {
  const [{ context, keeper }, by] = [depsOf(parts), await whoAsks(parts, request)];
  const why =
    isSession(request) && (await whyReachesMachine(parts.domains, target, `Run idunn restore ${target} --from FILE`));
  if (why) return refused(why);
  const { fleet } = context.fleet.last;
  // Refuse an upload for a database server: its files include its configuration, which can name programs to run.
  if (backupOfServer(fleet.bindings.get(target)?.binding) === 'store') {
    const remedy = 'Upload a backup of its app, which holds the database.';
    return refused(refusal('backup-not-accepted', `${target} is a database server.`, { remedy }));
  }
  const [plan, host] = [await keeper.planOf(target, signal), await keeper.backupsOf(target)];
  if (!plan.ok) return plan;
  if (!host.ok) return host;
  if (host.value.upload === undefined)
    return refused(refusal('agent-too-old', `The agent of ${plan.value.machine} is too old to take an upload.`));
  const order = {
    ...keeper.settingsOf(target).location,
    id: context.machine.ids.fresh('upload'),
    state: plan.value.state,
    bytes: size,
    fleet: fleet.id,
    actor: by.actor,
    nowMs: parts.clock.wallMs(),
  };
  const kept = await host.value.upload(order, content, signal).catch(asRefused);
  if (!kept.ok) return kept;
  const { file, bytes, manifest } = kept.value;
  await keeper.record(by, 'backup.uploaded', target, { file, bytes, digest: manifest.digest });
  return ok(file);
}
