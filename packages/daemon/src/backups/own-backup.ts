import { basename } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../api/deps.ts';

/** Replaces a backup's id with its path. The manifest decides whose it is, because fleets may share a directory. */
export async function withBackupPath<Request extends { readonly target: string; readonly file?: string | undefined }>(
  parts: Pick<ApiParts, 'backups' | 'version'>,
  request: Request,
): Promise<Outcome<Request>> {
  const { target, file } = request;
  if (file === undefined || file.startsWith('/')) return ok(request);
  const [listed, { fleet }] = await Promise.all([parts.backups.list(target), parts.version()]);
  if (!listed.ok) return listed;
  const found = listed.value.backups.find((one) => basename(one.file) === file);
  if (found?.target === target && found.fleet === fleet) return ok({ ...request, file: found.file });
  const remedy = `Choose another; idunn backup ${target} --list shows them.`;
  return refused(refusal('backup-unreadable', `${target} has no backup ${file} of its own.`, { remedy }));
}
