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

/** Replaces a backup's id with its path. The manifest decides whose it is, because fleets may share a directory. */
export async function withBackupPath<Request extends { readonly target: string; readonly file?: string | undefined }>(
  parts: Pick<ApiParts, 'backups' | 'version'>,
  request: Request,
  hiddenUntilMs = 0,
): Promise<Outcome<Request>> {
  const { target, file } = request;
  if (file === undefined ? hiddenUntilMs === 0 : file.startsWith('/')) return ok(request);
  const [listed, { fleet }] = await Promise.all([backupsAfter(parts, target, hiddenUntilMs), parts.version()]);
  if (!listed.ok) return listed;
  if (file === undefined && listed.value.backups.length > 0) return ok(request);
  const found = listed.value.backups.find((one) => basename(one.file) === file);
  if (found?.target === target && found.fleet === fleet) return ok({ ...request, file: found.file });
  const remedy = `Choose another; idunn backup ${target} --list shows them.`;
  return refused(
    refusal('backup-unreadable', `${target} has no backup ${file ? `${file} ` : ''}of its own.`, { remedy }),
  );
}
