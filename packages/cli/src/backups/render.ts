import type { BackupAnswer, Backups } from '@idunn/client';
import { backupLimits, unprotectedText, versionNote } from '@idunn/client/words';
import { SERVERS } from '@idunn/kernel';
import { isServerKind } from '@idunn/schemas/traits';
import { bytes, dateTimeOf, plural, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';
import { withWarningCount } from '../render/warnings.ts';

export function renderBackup(what: 'backed up' | 'intact', backup: BackupAnswer, style: Style): string[] {
  const { target, takenAt, file, stores, stateSchema, flaws, warnings = [], parts = [] } = backup;
  const names = stores.map(({ kind, path }) => (isServerKind(kind) ? `the ${SERVERS[kind].title} database` : path));
  const doubt = what === 'intact' ? 'unchanged, but may not be consistent:' : 'copied, but may not be consistent:';
  const head = backup.unverified === true ? style.note(doubt) : style.good(`${signsOf(style).yes} ${what}:`);
  const headline = `${head} the state of ${style.bold(printable(target))} as of ${dateTimeOf(takenAt)}`;
  return [
    warnings.length === 0 ? headline : withWarningCount(`${headline}.`, warnings.length),
    ...table([
      ['  file', `${printable(file)} (${bytes(backup.bytes)})`],
      ...parts.flatMap((part) => (part.file?.startsWith(file) ? [['  and', printable(part.file)]] : [])),
      ['  stores', `${printable(names.join(', '))} (${bytes(backup.contentBytes)})`],
      ['  schema', printable(`${stateSchema}, under commit ${short(backup.revision)}${versionNote(backup)}`)],
      ...[...flaws, ...backupLimits(backup)].map((flaw) => [`  ${style.note('note')}`, printable(flaw)]),
      ...parts.flatMap((part) =>
        part.file === null ? [[`  ${style.note('lacks')}`, `the data of ${part.target}`]] : [],
      ),
      ...warnings.map((warning) => [`  ${style.note('warning')}`, printable(warning)]),
    ]),
  ];
}

export function renderBackups(listed: Backups, style: Style): string[] {
  const { target, directory, schedule, backups, unreadable, unprotected } = listed;
  const showsOffsite = backups.some(({ offsite }) => offsite !== undefined);
  const parts = backups[0]?.parts?.map((part) => part.target) ?? [];
  const rows = backups.map((backup) =>
    [
      dateTimeOf(backup.takenAt),
      backup.kind,
      bytes(backup.bytes),
      backup.stateSchema,
      backup.actor,
      short(backup.revision) + versionNote(backup),
      ...(showsOffsite ? [backup.offsite === true ? 'yes' : 'no'] : []),
      ...parts.map((name) => (backup.parts?.find((part) => part.target === name)?.file ? 'yes' : 'no')),
      backup.reason === null ? backup.file : `${backup.file}  (${backup.reason})`,
    ].map(printable),
  );
  const extraColumns = [...(showsOffsite ? ['off-site'] : []), ...parts.map((name) => `with ${name}`)];
  const head = ['taken', 'kind', 'size', 'schema', 'by', 'data of commit', ...extraColumns, 'file'].map((word) =>
    style.dim(word),
  );
  const none = `${target} has no backup in ${printable(directory)}; idunn backup ${target} takes one.`;
  return [
    ...(rows.length === 0 ? [none] : table([head, ...rows])),
    ...backups
      .filter(({ unverified }) => unverified === true)
      .map(({ file }) => `${style.note('may not be consistent:')} ${printable(file)} holds a running server’s files`),
    ...(backups.find(({ kind }) => kind === 'manual' || kind === 'scheduled')?.flaws ?? []).map(
      (flaw) => `${style.note('note:')} ${printable(flaw)}`,
    ),
    ...(unprotected ? [`${style.note('note:')} ${printable(unprotectedText(unprotected))}`] : []),
    ...unreadable.map(({ file, because }) => `${style.bad('unreadable:')} ${printable(`${file}: ${because}`)}`),
    schedule === null
      ? 'No backups are scheduled; state.backup_schedule in the binding does that.'
      : describeSchedule(schedule),
  ];
}

function describeSchedule({ cron, timeZone, keep, nextAt }: NonNullable<Backups['schedule']>): string {
  const next = nextAt === null ? '' : ` The next is at ${dateTimeOf(nextAt)}.`;
  return `Scheduled at "${cron}" (${timeZone}), keeping ${plural(keep, 'scheduled backup')}.${next}`;
}
