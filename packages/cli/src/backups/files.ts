import { resolve } from 'node:path';
import { type Answer, answered, type BackupContents, type BackupEntry } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { type Context, refuse, show, withSuggestion } from '../context.ts';
import { type DaemonFile, forDaemon } from '../remote/files.ts';
import { bytes, dateTimeOf } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';
import { latestBackup } from './choose.ts';
import { awaitCopy } from './copy-progress.ts';

/** The most entries that the daemon lists at once. */
const PAGE_ENTRIES = 5_000;

export interface FilesOptions {
  /** The path to list, or `true` for the top. */
  readonly files: string | true;
  readonly from?: string | undefined;
}

/** `idunn backup TARGET --files [PATH]`: lists one level of a backup. */
export async function listFiles(context: Context, target: string, { files, from }: FilesOptions): Promise<number> {
  const { environment, json, style } = context;
  const backup: Answer<DaemonFile> = await (from === undefined
    ? latestBackup(context, target)
    : forDaemon(context, target, resolve(environment.directory, from)));
  if (!backup.ok) return refuse(environment, json, withSuggestion(backup.refusal));
  const contents = await readAll(context, target, { file: backup.value.path, ...(files !== true && { path: files }) });
  await backup.value.discard?.();
  return show(context, Promise.resolve(contents), (value) => renderContents(value, from ?? value.file, style));
}

/** Joins the answers about a folder that is too large for one. */
async function readAll(
  context: Context,
  target: string,
  request: { readonly file: string; readonly path?: string },
): Promise<Answer<BackupContents>> {
  const entries: BackupEntry[] = [];
  for (;;) {
    const page = await awaitCopy(
      context,
      context.client.browseBackup(target, { ...request, offset: entries.length, limit: PAGE_ENTRIES }),
    );
    if (!page.ok) return page;
    entries.push(...page.value.entries);
    if (entries.length >= page.value.total || page.value.entries.length === 0)
      return answered({ ...page.value, entries });
  }
}

function renderContents({ target, entry, entries }: BackupContents, file: string, style: Style): string[] {
  const hasEntries = entry === null || entry.type === 'folder' || entry.type === 'volume';
  const shown = hasEntries ? entries : [entry];
  if (shown.length === 0) {
    if (entry !== null) return [`${printable(entry.path)} is empty.`];
    return [
      `This backup holds no files. idunn backup ${target} --list shows the others.`,
      `A database that Idunn has added is in it as a dump; idunn backup ${target} --open reaches that.`,
    ];
  }
  const rows = shown.map(({ path, type, files, bytes: size, modifiedAt, isMissing }) => [
    type,
    type === 'folder' || type === 'volume' ? String(files) : '',
    bytes(size),
    dateTimeOf(modifiedAt),
    isMissing ? style.note('missing') : '',
    printable(path),
  ]);
  const head = ['type', 'files', 'size', 'modified', 'now', 'path'].map((word) => style.dim(word));
  const restore = shellLine(['idunn', 'restore', target, '--from', file, '--path', 'PATH']);
  return [...table([head, ...rows]), `To get one back: ${printable(restore)}`];
}
