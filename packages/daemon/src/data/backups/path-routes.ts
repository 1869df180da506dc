// The routes that look into a backup, and copy one path out of it. Replacing a path is the command `restore`.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { hiddenUntilMs } from '../../access/api/history.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { answerWithCopyProgress } from '../../access/api/with-progress.ts';
import { readRecord } from '../../core/records.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';
import { depsOf } from './api-deps.ts';
import { withBackupPath } from './own-backup.ts';

/** How many entries a listing has, unless its request says. */
const LISTED_ENTRIES = 1_000;

/** The calls of the machine that has a service's backups. An older agent lacks them. */
export async function pathPortsOf(parts: ApiParts, target: string) {
  const host = await depsOf(parts).keeper.backupsOf(target);
  if (!host.ok) return host;
  const { browse, copyPath } = host.value;
  if (browse !== undefined && copyPath !== undefined) return ok({ browse, copyPath });
  return refused(tooOldFor(parts.engine.machineOf(target), 'single paths of a backup'));
}

export function backupPathRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);

  async function locate(request: FastifyRequest, target: string, file: string, signal: AbortSignal) {
    const found = await withBackupPath(parts, { target, file }, await hiddenUntilMs(parts, request, target));
    if (!found.ok) return found;
    const plan = await depsOf(parts).keeper.planOf(target, signal);
    if (!plan.ok) return plan;
    const ports = await pathPortsOf(parts, target);
    return ports.ok ? ok({ ...ports.value, file: found.value.file, plan: plan.value }) : ports;
  }

  serve('browseBackup', { knows }, async ({ params: { target }, body: { file: named, ...query }, ...call }) => {
    const located = await locate(call.request, target, named, call.signal);
    if (!located.ok) return located;
    const { browse, file, plan } = located.value;
    const id = depsOf(parts).context.machine.ids.fresh('browse');
    return answerWithCopyProgress(call.reply, async () => {
      const request = { id, file, plan, query: { offset: 0, limit: LISTED_ENTRIES, ...query } };
      const browsed = await browse(request, call.signal).catch(asRefused);
      return browsed.ok ? ok({ schema: 'idunn.backup-contents/v1', target, file, ...browsed.value }) : browsed;
    });
  });

  serve('copyFromBackup', { knows }, async ({ params: { target }, body: { file: named, path, mode }, ...call }) => {
    const located = await locate(call.request, target, named, call.signal);
    if (!located.ok) return located;
    const { copyPath, file, plan } = located.value;
    const { context, keeper } = depsOf(parts);
    const idle = mode === 'missing' ? await checkIdle(parts, target) : ok(null);
    if (!idle.ok) return idle;
    const gone = mode === 'missing' ? await parts.engine.whyStateGone(target, plan.state) : null;
    if (gone !== null) return refused(gone);

    const [id, by] = [context.machine.ids.fresh('path'), await call.by()];
    return answerWithCopyProgress(call.reply, async () => {
      const copied = await copyPath({ id, file, plan, path, mode }, call.signal).catch(asRefused);
      if (!copied.ok) return copied;
      const { location, files } = copied.value;
      await keeper.record(by, 'backup.path-copied', target, { file, path: copied.value.path, mode, location, files });
      return ok({ schema: 'idunn.copied-from-backup/v1', target, file, mode, ...copied.value });
    });
  });
}

/** A deployment may go back to its snapshot, and would take the added files with it. */
async function checkIdle(parts: ApiParts, target: string): Promise<Outcome<unknown>> {
  const record = await readRecord(depsOf(parts).context.store, 'target', target);
  if (record?.queue[0] === undefined) return ok(null);
  const remedy = `Try again when it has ended; idunn status ${target} shows it.`;
  return refused(refusal('deployment-under-way', `A change of ${target} is running.`, { remedy }));
}
