import { basename } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';

export async function backupsAfter(
  parts: Pick<ApiParts, 'backups'>,
  target: string,
  afterMs: number,
): ReturnType<ApiParts['backups']['list']> {
  const listed = await parts.backups.list(target);
  if (!listed.ok || afterMs === 0) return listed;
  return ok({ ...listed.value, backups: listed.value.backups.filter(({ takenAt }) => Date.parse(takenAt) > afterMs) });
}

/**
 * Replaces a backup's id with its path. Fleets may share a directory, so the manifest must name this fleet and target.
 */
export async function withBackupPath<Request extends { readonly target: string; readonly file?: string | undefined }>(
  parts: Pick<ApiParts, 'backups' | 'version'>,
  request: Request,
  hiddenUntilMs = 0,
): Promise<Outcome<Request>> {
  const { target, file } = request;
  // Nothing is looked up for a full path, nor for a request without a file if no backups are hidden.
  if (file === undefined ? hiddenUntilMs === 0 : file.startsWith('/')) return ok(request);
  const [listed, { fleet }] = await Promise.all([backupsAfter(parts, target, hiddenUntilMs), parts.version()]);
  if (!listed.ok) return listed;
  if (file === undefined && listed.value.backups.length > 0) return ok(request);
  const namedBackup = listed.value.backups.find((backup) => basename(backup.file) === file);
  if (namedBackup?.target === target && namedBackup.fleet === fleet) return ok({ ...request, file: namedBackup.file });
  const remedy = `Choose another; idunn backup ${target} --list shows them.`;
  return refused(
    refusal('backup-unreadable', `${target} has no backup ${file ? `${file} ` : ''}of its own.`, { remedy }),
  );
}
