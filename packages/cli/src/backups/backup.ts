import { access, constants, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { type Answer, answered, type BackupAnswer, type BackupRequest, declined } from '@idunn/client';
import { snapshotBeside } from '@idunn/kernel';
import { subcodeOf } from '@idunn/kernel/messages';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { discard, download, forDaemon, forTransfer, temporaryDirectory } from '../remote/files.ts';
import type { SshTunnel } from '../remote/tunnel.ts';
import { holderOfData } from './app-parts.ts';
import { awaitCopy, showsProgress } from './copy-progress.ts';
import { listFiles } from './files.ts';
import { renderBackup, renderBackups } from './render.ts';
import { openBackup, tryBackup } from './try.ts';

export interface TakeOptions {
  /** A new file, or a directory for one. */
  readonly to?: string;
  readonly reason?: string;
}

export interface BackupOptions extends CommonOptions, TakeOptions {
  readonly list?: boolean;
  readonly verify?: string;
  readonly try?: string | true;
  readonly open?: string | true;
  readonly files?: string | true;
  readonly from?: string;
}

/** `idunn backup TARGET`: takes a backup, lists the backups, or checks, tries or opens one. */
export async function backup(environment: Environment, service: string, options: BackupOptions): Promise<number> {
  const first = await openContext(environment, options);
  const files = { to: options.to, from: options.verify ?? options.try ?? options.from };
  const opened = first.ok ? await forTransfer(first.value, service, files) : first;
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client, style } = context;

  if (options.files !== undefined) return listFiles(context, service, { files: options.files, from: options.from });
  const isRead = (options.list ?? options.try ?? options.open ?? options.verify) !== undefined;
  const target = isRead ? await holderOfData(context, service) : service;
  if (options.list === true) return show(context, client.backups(target), (value) => renderBackups(value, style));
  if ((options.try ?? options.open) !== undefined) announce(context, `Loading a backup of ${target} beside it…`);
  if (options.try !== undefined) return tryBackup(context, target, options.try);
  if (options.open !== undefined) return openBackup(context, target, options.open);
  if (options.verify === undefined) return takeBackup(context, target, options);

  const file = resolve(environment.directory, options.verify);
  announce(context, `Checking ${file}…`);
  const readable = await forDaemon(context, target, file);
  if (!readable.ok) return refuse(environment, context.json, readable.refusal);
  const verified = await client.verifyBackup(target, readable.value.path);
  await readable.value.discard?.();
  return show(context, Promise.resolve(verified.ok ? answered({ ...verified.value, file }) : verified), (value) => [
    ...renderBackup('intact', value, style),
    `Only its digests were checked. To load it and start the app on it: idunn backup ${target} --try FILE`,
  ]);
}

/** Takes a backup and prints it or the refusal. Returns the exit code. */
export const takeBackup = (context: Context, target: string, options: TakeOptions): Promise<number> =>
  showBackup(context, backUp(context, target, options));

export const showBackup = (context: Context, taken: Promise<Answer<BackupAnswer>>): Promise<number> =>
  show(context, taken, (value) => renderBackup('backed up', value, context.style));

export function backUp(context: Context, target: string, { to, reason }: TakeOptions): Promise<Answer<BackupAnswer>> {
  const { environment, server } = context;
  const place = to === undefined ? {} : { to: `${resolve(environment.directory, to)}${to.endsWith('/') ? '/' : ''}` };
  announce(context, `Copying and packing the data of ${target}…`);
  const request = { target, ...place, ...(reason === undefined ? {} : { reason }) };
  return server === undefined || request.to === undefined
    ? requestBackup(context, request)
    : downloadBackup(server, request.to, (there) => requestBackup(context, { ...request, to: there }));
}

async function requestBackup(context: Context, request: BackupRequest): Promise<Answer<BackupAnswer>> {
  const { target, ...body } = request;
  if (!showsProgress(context)) return context.client.backup(request);
  const taken = await awaitCopy(context, context.client.followBackup(target, body));
  // An older daemon takes the backup without progress.
  return !taken.ok && subcodeOf(taken.refusal) === 'unknown-route' ? context.client.backup(request) : taken;
}

/** Has the server write a backup into a temporary directory, and moves it to `to` on this machine. */
async function downloadBackup(
  server: SshTunnel,
  to: string,
  take: (there: string) => Promise<Answer<BackupAnswer>>,
): Promise<Answer<BackupAnswer>> {
  const existing = await stat(to).catch(() => null);
  const isDirectory = existing?.isDirectory() ?? to.endsWith('/');
  if (existing !== null && !isDirectory) {
    return declined('files-unusable', `${to} exists, and a backup replaces nothing`, 'Name a new file with --to.');
  }
  await access(isDirectory ? to : dirname(to), constants.W_OK);

  const directory = await temporaryDirectory(server);
  if (!directory.ok) return directory;
  try {
    const taken = await take(`${directory.value}/`);
    if (!taken.ok) return taken;
    const file = isDirectory ? join(to, basename(taken.value.file)) : to;
    const arrived = await download(server, taken.value.file, taken.value.bytes, file);
    if (!arrived.ok) return arrived;

    const parts: NonNullable<BackupAnswer['parts']> = [];
    for (const part of taken.value.parts ?? []) {
      const partFile = snapshotBeside(file, part.target);
      // An older daemon reports no size for a part's file and does not offer it, so the download is skipped.
      const fetched = part.file && part.bytes ? await download(server, part.file, part.bytes, partFile) : null;
      if (fetched?.ok === false) return fetched;
      parts.push(fetched === null ? part : { ...part, file: partFile });
    }
    return answered({ ...taken.value, file, ...(parts.length > 0 && { parts }) });
  } finally {
    await discard(server, directory.value);
  }
}

function announce(context: Context, text: string): void {
  if (showsProgress(context)) context.environment.err.write(`${text}\n`);
}
