import { existsSync } from 'node:fs';
import type { Command } from '@idunn/authority';
import type { CommandRequest } from '@idunn/client';
import { fileWithPath, type Outcome, ok, partBackups, refusal, refused } from '@idunn/kernel';
import { withBackupPath } from '../../data/backups/own-backup.ts';
import { pathPortsOf } from '../../data/backups/path-routes.ts';
import type { ApiParts } from './deps.ts';

type Request = Extract<CommandRequest, { kind: 'restore' }>;
type Resolved = Request & Pick<Extract<Command, { kind: 'restore' }>, 'parts'>;

/** The longest `file` that the record of a restore takes. */
const FILE_LIMIT = 4_096;

/** Finds the files of a restore. A request names only the app's backup, and may do so by its id. */
export async function withRestoreFiles(
  api: ApiParts,
  request: Request,
  hiddenUntilMs: number,
): Promise<Outcome<Resolved>> {
  const found = await withBackupPath(api, request, hiddenUntilMs);
  const { path, ...plain } = request;
  if (found.ok && path !== undefined) return withPath(api, { ...plain, file: found.value.file }, path);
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

/** Moves the path into the request's file, where the engine and the hosts expect it. */
async function withPath(api: ApiParts, request: Omit<Request, 'path'>, path: string): Promise<Outcome<Resolved>> {
  const other = (['keepsDatabase', 'fromService', 'withCode', 'withParts'] as const).find((field) => field in request);
  if (other !== undefined) return refused(refusal('request-invalid', `path does not go with ${other}`));
  const file = fileWithPath(request.file, path);
  if (file.length > FILE_LIMIT) return refused(refusal('request-invalid', 'the path is too long'));
  const ports = await pathPortsOf(api, request.target);
  return ports.ok ? ok({ ...request, file }) : ports;
}
