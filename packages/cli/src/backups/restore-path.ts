import type { BackupContents, CopiedFromBackup } from '@idunn/client';
import { type Context, openContext, refuse, show, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { run } from '../follow/submit.ts';
import { expectOf } from '../program/preconditions.ts';
import { reasonIn } from '../region/members.ts';
import { forTransfer } from '../remote/files.ts';
import { agrees } from '../render/confirm.ts';
import { bytes, dateTimeOf, plural } from '../render/format.ts';
import { printable, printLines } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { secretsChangedSince } from './changed-secrets.ts';
import { awaitCopy } from './copy-progress.ts';
import { awaitReturn, findBackup, type RestoreOptions } from './restore.ts';

export interface PathOptions extends RestoreOptions {
  readonly path: string;
  readonly beside?: true;
  readonly missing?: true;
}

/** `idunn restore TARGET --path PATH`: brings one volume, folder or file back. */
export async function restorePath(environment: Environment, target: string, options: PathOptions): Promise<number> {
  const json = options.json ?? false;
  const first = await openContext(environment, options);
  const opened = first.ok ? await forTransfer(first.value, target, { from: options.from }) : first;
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const backup = await findBackup(opened.value, target, options);
  if (!backup.ok) return refuse(environment, json, withSuggestion(backup.refusal));

  const exit = await restoreFrom(opened.value, target, backup.value.path, options);
  // Keep the file while the restore is still running, because the daemon may not have read it yet.
  if (exit !== EXIT.going && options.detach !== true) await backup.value.discard?.();
  return exit;
}

async function restoreFrom(context: Context, target: string, file: string, options: PathOptions): Promise<number> {
  const { client, environment, json, style } = context;
  const { path } = options;
  const copy = (mode: CopiedFromBackup['mode']): Promise<number> => {
    const copied = awaitCopy(context, client.copyFromBackup(target, { file, path, mode, ...reasonIn(options) }));
    return show(context, copied, (value) => renderCopied(value, style));
  };
  if (options.beside) return copy('beside');
  if (options.missing) return copy('missing');
  // An operation id and a precondition belong to a transaction, which may also have begun already.
  if (options.operationId !== undefined || 'expect' in expectOf(options))
    return replace(context, target, file, options);

  const contents = await awaitCopy(context, client.browseBackup(target, { file, path, limit: 0 }));
  if (!contents.ok) return refuse(environment, json, withSuggestion(contents.refusal));
  const { inPlace } = contents.value;
  if (inPlace?.kind === 'refused') return refuse(environment, json, inPlace.refusal);
  if (inPlace?.kind === 'add') return copy('missing');
  if (await confirms(context, contents.value)) return replace(context, target, file, options);
  const remedy = 'Add --missing to bring back only what is gone, or --beside for a copy beside the live data.';
  refuse(environment, json, { code: 'words-invalid', reason: 'nothing was confirmed, so nothing changed', remedy });
  return EXIT.usage;
}

/** Says what the restore costs. Only a person at a terminal is asked, as for a whole restore from a file. */
async function confirms(context: Context, { target, file, takenAt, entry, inPlace }: BackupContents): Promise<boolean> {
  const { environment, json } = context;
  if (json || entry === null) return true;
  const hasDatabase = inPlace?.kind === 'replace' && inPlace.hasDatabase;
  const changed = hasDatabase ? await secretsChangedSince(context, target, file) : null;
  const mayAdd = !entry.isMissing && !hasDatabase && (entry.type === 'volume' || entry.type === 'folder');
  printLines(environment.err, [
    `Idunn stops ${target} briefly, and puts ${printable(entry.path)} back as it was at ${dateTimeOf(takenAt)}.`,
    ...(entry.isMissing ? [] : ['What it holds now is kept in a folder beside the data.']),
    ...(mayAdd ? ['With --missing, only deleted files come back, newer ones stay, and nothing stops.'] : []),
    ...(changed
      ? [`warning: ${changed.text} If pages fail afterwards: ${changed.saving} && idunn restart ${target}`]
      : []),
  ]);
  return environment.isUnattended?.() !== false || agrees(environment, 'Go on?');
}

async function replace(context: Context, target: string, file: string, options: PathOptions): Promise<number> {
  const operationId = options.operationId ?? context.environment.freshId('op');
  let hasEnded = false;
  const onOutcome = (): void => {
    hasEnded = true;
  };
  const request = { kind: 'restore', operationId, target, file, path: options.path } as const;
  const exit = await run(context, request, { ...options, onOutcome });
  return exit === EXIT.done && hasEnded ? awaitReturn(context, target, options.timeout, []) : exit;
}

function renderCopied(copied: CopiedFromBackup, style: Style): string[] {
  const { takenAt, mode, files, warnings } = copied;
  const [path, location] = [style.bold(printable(copied.path)), printable(copied.location)];
  const done = warnings.length > 0 ? style.note('! done:') : style.good(`${signsOf(style).yes} done:`);
  const amount = `${plural(files, 'file')} (${bytes(copied.bytes)}) as of ${dateTimeOf(takenAt)}`;
  const notes = warnings.map((warning) => `${style.note('warning:')} ${printable(warning)}`);
  if (mode === 'beside')
    return [
      `${done} copied ${path}, ${amount}, to`,
      `  ${location}`,
      'No backup holds it. Delete it when you are done.',
      ...notes,
    ];
  if (files === 0) return [`${done} no file of the backup is missing in ${path}.`, ...notes];
  return [`${done} brought back ${amount} to ${path}. Nothing was stopped or replaced.`, ...notes];
}
