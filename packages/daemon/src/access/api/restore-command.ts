import { existsSync } from 'node:fs';
import type { Command } from '@idunn/authority';
import type { CommandRequest } from '@idunn/client';
import { type Outcome, ok, partBackups, refusal, refused } from '@idunn/kernel';
import { withBackupPath } from '../../data/backups/own-backup.ts';
import type { ApiParts } from './deps.ts';

type Request = Extract<CommandRequest, { kind: 'restore' }>;
type Resolved = Request & Pick<Extract<Command, { kind: 'restore' }>, 'parts'>;

/** Finds the files of a restore. A request names only the app's backup, and may do so by its id. */
export async function withRestoreFiles(
  api: Pick<ApiParts, 'backups' | 'version'>,
  request: Request,
  hiddenUntilMs: number,
): Promise<Outcome<Resolved>> {
  const found = await withBackupPath(api, request, hiddenUntilMs);
  if (!found.ok || request.withParts === undefined) return found;
  const { target, file } = found.value;
  const listed = await api.backups.list(target);
  if (!listed.ok) return listed;
  const parts = partBackups(listed.value, file, existsSync).flatMap((part) =>
    part.file === null ? [] : { target: part.target, file: part.file },
  );
  if (parts.length > 0) return ok({ ...found.value, parts });
  const remedy = `Leave out --with-parts, or choose another backup: idunn backup ${target} --list.`;
  return refused(
    refusal('backup-not-accepted', `No backup of a part of ${target} was taken with this one.`, { remedy }),
  );
}
