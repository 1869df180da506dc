import type { DeepReadonly, FleetRecovery, Offsite, OffsiteFetched, OffsiteRestore, StoredBackup } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import type { Context } from '../context.ts';
import { EXIT } from '../exit.ts';
import { LACKS_LOGINS } from '../fleet/render-backup.ts';
import { ago, bytes, dateTimeOf, plural } from '../render/format.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

const successLabel = (what: string, style: Style): string => style.good(`${signsOf(style).yes} ${what}:`);

function scheduleText({ format, schedule: { cron, timeZone, keepDays, nextAt } }: Offsite): string {
  const next = nextAt === null ? '' : ` The next is at ${dateTimeOf(nextAt)}.`;
  const how = format === 'restic' ? ' with restic' : '';
  return `Scheduled at "${cron}" (${timeZone})${how}, keeping the backups of ${plural(keepDays, 'day')}.${next}`;
}

const lackLines = ({ lacks }: Offsite, style: Style): string[] =>
  lacks.map((lack) => `${style.note('not in the bucket:')} ${printable(lack)}`);

export function renderInit(
  offsite: Offsite,
  {
    keyFile,
    isNew,
    changesKey,
  }: { readonly keyFile: string | null; readonly isNew: boolean; readonly changesKey: boolean },
  style: Style,
): string[] {
  const isRestic = offsite.format === 'restic';
  const withLogin = offsite.bucket.startsWith('/') ? '' : ', with the bucket’s access key';
  return [
    `${successLabel('tested', style)} backups go to ${printable(offsite.bucket)}, as [offsite] of fleet.toml says`,
    scheduleText(offsite),
    ...(offsite.notes ?? []).map((note) => `${style.note('note:')} ${printable(note)}`),
    ...(isNew && !isRestic
      ? ['Idunn now uploads its scheduled backups. To include the latest writes, run idunn offsite backup.']
      : []),
    ...(isRestic ? ['The first backup uploads everything, and later ones only what has changed.'] : []),
    'idunn offsite list shows what has arrived.',
    ...lackLines(offsite, style),
    ...(changesKey
      ? [
          `${style.bold('A new key opens no backup yet.')} Run idunn offsite backup now.`,
          'Keep the old key: the backups that are in the bucket open only with it.',
        ]
      : []),
    ...(keyFile === null
      ? []
      : [
          '',
          `${style.bold('Without the key, nobody can open the backups.')} It is in ${printable(keyFile)}.`,
          `Copy it into your password manager${withLogin}. The server does not need the file.`,
          ...(isRestic ? ['The server keeps restic’s password, so it can read its own backups.'] : []),
        ]),
  ];
}

export function renderOffsite(offsite: Offsite, style: Style): string[] {
  const { bucket, backups, source, waiting } = offsite;
  const head = ['taken', 'size', 'from', 'backup'].map((word) => style.dim(word));
  const rows = backups.map((backup) =>
    [
      dateTimeOf(backup.takenAt),
      bytes(backup.bytes),
      backup.source === source ? 'this machine' : backup.source,
      backup.isDamaged ? `${backup.name} (damaged)` : backup.name,
    ].map(printable),
  );
  const sharingNote = `Backups in restic/${source} share their data, so they need less than these sizes.`;
  const hasSnapshots = backups.some(({ snapshot }) => snapshot !== undefined);
  return [
    ...(rows.length === 0 ? [`${printable(bucket)} holds no backup of this fleet yet.`] : table([head, ...rows])),
    ...(hasSnapshots ? [style.dim(printable(sharingNote))] : []),
    ...waiting.map((file) => `${style.note('waits for its upload:')} ${printable(file)}`),
    ...lackLines(offsite, style),
    scheduleText(offsite),
  ];
}

export function renderUploaded(offsite: Offsite, style: Style): string[] {
  const fromThisMachine = offsite.backups.filter(({ source, isDamaged }) => source === offsite.source && !isDamaged);
  if (fromThisMachine.length === 0) return ['Nothing was uploaded: no service has served on this machine yet.'];
  const newest = [...Map.groupBy(fromThisMachine, ({ subject }) => subject).values()].flatMap((group) =>
    group.slice(0, 1),
  );
  return [
    `${successLabel('uploaded', style)} to ${printable(offsite.bucket)}`,
    ...table(newest.map((backup) => [`  ${backup.subject}`, dateTimeOf(backup.takenAt), bytes(backup.bytes)])),
    ...lackLines(offsite, style),
  ];
}

export function renderFetched({ backup, file, parts = [] }: OffsiteFetched, style: Style): string[] {
  const what = backup.subject.endsWith('.fleet') ? '--fleet' : backup.subject;
  return [
    `${successLabel('fetched', style)} ${style.bold(backup.subject)} ` +
      `as of ${dateTimeOf(backup.uploadedAt ?? backup.takenAt)}`,
    printable(`To restore it: ${shellLine(['idunn', 'restore', what, '--from', file])}`),
    ...(what === '--fleet' ? [] : ['That replaces all of its data. For one file or folder, add --path PATH.']),
    ...parts.map((part) =>
      part.file === null
        ? `The bucket has no backup of ${part.target} from that time.`
        : `The backup of ${part.target} lies beside it. Add --with-parts to restore both.`,
    ),
  ];
}

export function renderRecovered({ restored, source }: FleetRecovery, style: Style): string[] {
  const { backup, directory, kept } = restored;
  return [
    `${successLabel('restored', style)} fleet ${style.bold(printable(backup.fleet))} ` +
      `as of ${dateTimeOf(backup.takenAt)}`,
    ...table([
      ['  from', printable(source)],
      ['  in', printable(directory)],
      LACKS_LOGINS,
      ...kept.map((file) => [`  ${style.note('kept')}`, `${printable(file)}, which differs from that of the backup`]),
    ]),
  ];
}

/**
 * Warns of what a restore loses. The restore uses the newest backup of the app and of each part, and the warning dates
 * the oldest of those. Parts are recognized by the app's name as a prefix. `backups` is ordered newest first.
 */
export function lossWarning(service: string, backups: readonly StoredBackup[], nowMs: number): string {
  const appBackups = backups.filter(({ subject }) => `${subject}-`.startsWith(`${service}-`));
  const newest = [...Map.groupBy(appBackups, ({ subject }) => subject).values()].flatMap((group) => group.slice(0, 1));
  const [oldestAt] = newest.map(({ uploadedAt, takenAt }) => uploadedAt ?? takenAt).toSorted();
  const backupText =
    oldestAt === undefined ? 'its last backup' : `its backup of ${dateTimeOf(oldestAt)} (${ago(oldestAt, nowMs)})`;
  return `This starts ${service} from ${backupText}, without what was written later.`;
}

/** Prints the last answer of a restore, and returns its exit code. */
export function printRestore(
  { environment, json, style }: Context,
  source: string,
  targets: OffsiteRestore['targets'],
): number {
  const answer: OffsiteRestore = { schema: 'idunn.offsite-restore/v1', source, targets };
  if (json) printJson(environment, answer);
  else printLines(environment.out, renderRestore(answer, style));
  return targets.some(({ outcome }) => outcome === 'failed') ? EXIT.failed : EXIT.done;
}

function renderRestore({ targets }: DeepReadonly<OffsiteRestore>, style: Style): string[] {
  const words = {
    serving: style.good('serves'),
    'not-started': style.note('not started'),
    failed: style.bad('failed'),
  };
  const rows = targets.map(({ target, outcome, dataAsOf, note }) => [
    target,
    words[outcome],
    printable([dataAsOf === null ? [] : `Its data is of ${dateTimeOf(dataAsOf)}.`, note ?? []].flat().join(' ')),
  ]);
  const hasFailed = targets.some(({ outcome }) => outcome === 'failed');
  return [
    '',
    ...table(rows),
    ...(hasFailed ? ['Remove the cause and run this command again; it goes on from here.'] : []),
  ];
}
