import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { answered, type BackupTrial } from '@idunn/client';
import { refusal } from '@idunn/kernel';
import { type Context, refuse, show, withSuggestion } from '../context.ts';
import { runShell } from '../edge/shell.ts';
import { EXIT } from '../exit.ts';
import { forDaemon } from '../remote/files.ts';
import { dateTimeOf, plural, short } from '../render/format.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

/** `idunn backup TARGET --try [FILE]`: exits with 0 only if the backup is verified. */
export async function tryBackup(context: Context, target: string, given: string | true): Promise<number> {
  const { environment, client, json, style } = context;
  const file = given === true ? undefined : resolve(environment.directory, given);
  const readable = file === undefined ? null : await forDaemon(context, target, file);
  if (readable?.ok === false) return refuse(environment, json, readable.refusal);
  const testRestore = await client.tryBackup({ target, ...(readable && { file: readable.value.path }) });
  await readable?.value.discard?.();
  const shown = testRestore.ok ? answered({ ...testRestore.value, ...(file && { file }) }) : testRestore;
  const code = await show(context, Promise.resolve(shown), (trial) => renderTrial(trial, style));
  if (!testRestore.ok) return code;
  const { outcome, offsite } = testRestore.value;
  if (outcome === 'failed' || offsite?.outcome === 'failed') return EXIT.failed;
  return outcome === 'verified' ? EXIT.done : EXIT.refused;
}

export function renderTrial(trial: BackupTrial, style: Style): string[] {
  const { target, takenAt, file, outcome, reason, counts, commit, notes, offsite } = trial;
  const head = {
    verified: style.good(`${signsOf(style).yes} verified:`),
    loaded: style.note('loaded, but not verified:'),
    failed: style.bad(`${signsOf(style).no} failed:`),
    'not-tried': style.note(style.isBrief ? 'the test restore could not run:' : 'not tried:'),
  }[outcome];
  const rows = counts?.tables ? [`${plural(counts.rows, 'row')} in ${plural(counts.tables, 'table')}`] : [];
  const files = counts?.files || rows.length === 0 ? [plural(counts?.files ?? 0, 'file')] : [];
  const unchecked = style.note(style.isBrief ? 'could not be checked: ' : 'not tried: ');
  const offsitePrefixes = offsite && { identical: '', failed: style.bad('failed: '), 'not-tried': unchecked };
  return [
    `${head} the backup of ${style.bold(printable(target))}${takenAt === null ? '' : ` as of ${dateTimeOf(takenAt)}`}`,
    ...table([
      ['  file', printable(file)],
      ...(counts === null ? [] : [['  loaded', [...rows, ...files].join(', and ')]]),
      reason === null
        ? ['  started', `commit ${short(commit)} passed its health check on this data`]
        : ['  why', printable(reason)],
      ...(offsite && offsitePrefixes
        ? [
            [
              '  off-site',
              `${offsitePrefixes[offsite.outcome]}${printable(offsite.reason ?? 'fetched, decrypted, and identical')}`,
            ],
          ]
        : []),
      ...notes.map((note) => [`  ${style.note('note')}`, printable(note)]),
    ]),
  ];
}

/** `idunn backup TARGET --open [FILE]`: runs the user's shell in a copy, and exits as the shell does. */
export async function openBackup(context: Context, target: string, given: string | true): Promise<number> {
  const { environment, client, json } = context;
  const file = given !== true && { file: resolve(environment.directory, given) };
  const closed = new AbortController();
  try {
    const stream = await client.openBackup({ target, ...file }, closed.signal);
    if (!stream.ok) return refuse(environment, json, withSuggestion(stream.refusal));
    const lines = stream.value[Symbol.asyncIterator]();
    const first = await lines.next();
    if (first.done === true || !existsSync(first.value.directory)) {
      const remedy = `Run this on the machine that serves ${target}.`;
      return refuse(environment, json, refusal('files-unusable', 'The copy is not on this machine.', { remedy }));
    }
    const { directory, variables, takenAt, notes } = first.value;
    const psql = 'DATABASE_URL' in variables ? '; psql opens its database' : '';
    const mysql = 'MYSQL_USER' in variables ? '; mysql -u $MYSQL_USER $MYSQL_DATABASE opens its database' : '';
    if (json) printJson(environment, first.value);
    else {
      const where = `This shell is in a copy of ${target} as of ${dateTimeOf(takenAt)}${psql}${mysql}.`;
      printLines(environment.err, [...notes.map(printable), `${where} Leaving the shell deletes the copy.`]);
    }
    const reportGone = (): void => {
      if (!closed.signal.aborted) environment.err.write('\nThe copy is gone: room ran short, or the daemon stopped.\n');
    };
    void lines.next().then(reportGone, reportGone);
    return await runShell(environment, directory, variables);
  } finally {
    closed.abort();
  }
}
