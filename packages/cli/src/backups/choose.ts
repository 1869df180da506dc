import { type Answer, answered, type BackupAnswer, type Backups, type BackupTrial, declined } from '@idunn/client';
import { versionNote } from '@idunn/client/words';
import { shellQuoted } from '@idunn/install/shell';
import { startsWithMark } from '@idunn/kernel/messages';
import { codeVersionOf, commitOfVersion } from '@idunn/schemas/traits';
import type { Context } from '../context.ts';
import { ago, bytes, dateTimeOf, short } from '../render/format.ts';
import { printable, printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { type ChangedSecrets, secretsChangedSince } from './changed-secrets.ts';

export interface ChosenBackup {
  readonly path: string;
  /** The code version that its data belongs to. */
  readonly revision: string;
  /** The code versions that have migrated its data, newest first. The list is empty if they are unknown. */
  readonly migratedBy: readonly string[];
}

const chosenOf = ({ file, revision, migratedBy = [] }: Backups['backups'][number]): ChosenBackup => ({
  path: file,
  revision,
  migratedBy,
});

const MOST_OFFERED = 20;

const KINDS: Readonly<Record<BackupAnswer['kind'], string>> = {
  manual: 'manual',
  scheduled: 'scheduled',
  replaced: 'before a restore',
  migration: 'before a migration',
  deployment: 'before a deployment',
};

/**
 * Finds the backup for `--latest`. Backups that a restore made are skipped, because repeating the command would
 * otherwise undo the restore.
 */
export async function latestBackup(context: Context, service: string): Promise<Answer<ChosenBackup>> {
  const { client, environment, json } = context;
  const [listed, daemon] = [await listBackups(context, service), await client.version()];
  if (!listed.ok) return listed;
  if (!daemon.ok) return daemon;
  // Only this fleet's backups count, because fleets such as staging and production may share a backup directory.
  const newest = listed.value.backups.find(
    ({ kind, fleet, isUploaded }) => !isUploaded && kind !== 'replaced' && fleet === daemon.value.fleet,
  );
  if (newest === undefined) {
    const reason = `Each backup of ${service} was uploaded, or was made by a restore, or by another fleet.`;
    return declined('backup-unreadable', reason, 'Leave out --latest to choose one.');
  }

  const { takenAt, kind, revision } = newest;
  const commit = short(revision) + versionNote(newest);
  const when = `${dateTimeOf(takenAt)}, ${ago(takenAt, environment.nowMs())}`;
  if (!json)
    printLines(environment.err, [
      `The latest backup is of ${when} (${KINDS[kind]}), with the data of commit ${commit}.`,
    ]);
  return answered(chosenOf(newest));
}

/** Lists the backups of `service`, and at a terminal asks for one of them with the question `which`. */
export async function chooseBackup(context: Context, service: string, which: string): Promise<Answer<ChosenBackup>> {
  const { environment, json } = context;
  const listed = await listBackups(context, service);
  if (!listed.ok) return listed;
  const offered = listed.value.backups.slice(0, MOST_OFFERED);
  if (!json) printLines(environment.err, renderOffer(context, listed.value, offered));
  let question = `${which} [1-${offered.length}, or Enter for none] `;
  for (;;) {
    const typed = json ? '' : ((await environment.ask(question))?.trim() ?? '');
    if (typed === '') break;
    const chosen = /^\d+$/.test(typed) ? offered[Number(typed) - 1] : undefined;
    if (chosen !== undefined) return answered(chosenOf(chosen));
    question = `Type a number from 1 to ${offered.length}, or Enter for none: `;
  }
  const remedy = `Choose at a terminal, or add --latest or --from FILE; idunn backup ${service} --list has the files.`;
  return declined('words-invalid', 'no backup was chosen, so nothing changed', remedy);
}

/**
 * If the backup is of another commit, or older than a secret, checks by a test restore that the live release runs on
 * it. The check is needed because the restart after a restore runs no migration, and keeps today's secrets.
 */
export async function checkLiveFits(
  context: Context,
  target: string,
  backup: ChosenBackup,
): Promise<Answer<ChosenBackup>> {
  const { client, environment, json } = context;
  const status = await client.status(target);
  const admitted = status.ok ? status.value.targets.find((view) => view.target === target)?.admitted : undefined;
  const live = admitted ? codeVersionOf(admitted) : undefined;
  if (live === undefined) return answered(backup);
  if (live === backup.revision) return checkSecretsFit(context, target, backup);

  const say = (text: string): void => void (json || printLines(environment.err, [text]));
  say(`Commit ${short(live)} serves now. Running a test restore with it…`);
  const testRestore = await client.tryBackup({ target, file: backup.path });
  const backupCode =
    commitOfVersion(backup.revision) === admitted?.revision
      ? 'the backup’s images'
      : `commit ${short(backup.revision)}`;
  const remedy = `Add --with-code, which also deploys ${backupCode}.`;
  // Refuse only if the test restore failed, or ran with a version other than the live one.
  if (!testRestore.ok || (testRestore.value.outcome !== 'failed' && testRestore.value.commit === live)) {
    say(
      backup.migratedBy.includes(live)
        ? `The backup has the migrations of commit ${short(live)}, which stays live.`
        : `The backup may lack migrations of commit ${short(live)}. --with-code would deploy ${backupCode} too.`,
    );
    return answered(backup);
  }
  const { outcome, reason, commit } = testRestore.value;
  const because = outcome === 'failed' && commit === live ? ` ${reason}` : '';
  const changed = failsToStart(testRestore.value) ? await secretsChangedSince(context, target, backup.path) : null;
  return declined(
    'backup-not-accepted',
    `Commit ${short(live)} does not run on this backup, so nothing changed.${because}`,
    changed === null ? remedy : `${remedy} But ${withEarlierSecrets(target, backup, changed)}`,
  );
}

async function checkSecretsFit(context: Context, target: string, backup: ChosenBackup): Promise<Answer<ChosenBackup>> {
  const { client, environment, json } = context;
  const changed = await secretsChangedSince(context, target, backup.path);
  if (changed === null) return answered(backup);
  if (!json) printLines(environment.err, ['A secret has changed since this backup. Running a test restore…']);
  const testRestore = await client.tryBackup({ target, file: backup.path });
  if (!testRestore.ok || !failsToStart(testRestore.value)) return answered(backup);
  return declined(
    'backup-not-accepted',
    `${target} does not run on this backup, so nothing changed. ${testRestore.value.reason}`,
    withEarlierSecrets(target, backup, changed),
  );
}

/** A damaged backup has no counts. Neither it nor one with an obstacle can be restored with any secret. */
const failsToStart = ({ outcome, counts, reason }: Pick<BackupTrial, 'outcome' | 'counts' | 'reason'>): boolean =>
  outcome === 'failed' && counts !== null && !startsWithMark(reason ?? '', 'restoreObstacle');

function withEarlierSecrets(target: string, backup: ChosenBackup, { text, saving }: ChangedSecrets): string {
  const steps = [
    saving,
    `idunn down ${target}`,
    `idunn restore ${target} --from ${shellQuoted(backup.path)}`,
    `idunn up ${target} --ref ${commitOfVersion(backup.revision)}`,
  ];
  return `${text} To restore it with that: ${steps.join(' && ')}`;
}

/**
 * Asks before restoring a file on which the live release does not start. Returns `null` to go on. Only a person at a
 * terminal is asked, because scripts rely on `--from` to restore whatever it names.
 */
export async function whyNotFromFile(context: Context, target: string, path: string): Promise<Answer<never> | null> {
  const { client, environment, json } = context;
  const listed = json || environment.isUnattended?.() !== false ? null : await client.backups(target);
  const backup = listed?.ok ? listed.value.backups.find(({ file }) => file === path) : undefined;
  const fits = backup === undefined ? null : await checkLiveFits(context, target, chosenOf(backup));
  if (fits?.ok !== false) return null;
  const typed = await environment.ask(`${target} does not start on this backup as it runs now. Restore it? [y/N] `);
  return /^y(?:es)?$/i.test(typed?.trim() ?? '') ? null : fits;
}

/** Lists the backups, and refuses if there are none. It reports unreadable files, since one may be the newest. */
async function listBackups({ client, environment }: Context, service: string): Promise<Answer<Backups>> {
  const listed = await client.backups(service);
  if (!listed.ok) return listed;
  const { backups, unreadable, directory } = listed.value;
  for (const { file, because } of unreadable) printLines(environment.err, [printable(`Skipped ${file}: ${because}.`)]);
  if (backups.length > 0) return listed;
  const remedy =
    'Name a file with --from. idunn offsite list shows the backups in a bucket; in a region, use --at TIME.';
  return declined('backup-unreadable', `${service} has no backup in ${directory}.`, remedy);
}

function renderOffer({ environment, style }: Context, all: Backups, offered: Backups['backups']): string[] {
  const isMixed = offered.some(({ fleet }) => fleet !== offered[0]?.fleet);
  const rows = offered.map((backup, index) =>
    [
      String(index + 1),
      dateTimeOf(backup.takenAt),
      ago(backup.takenAt, environment.nowMs()),
      KINDS[backup.kind] + (isMixed ? `, in fleet ${backup.fleet}` : ''),
      short(backup.revision) + versionNote(backup),
      bytes(backup.bytes),
      backup.kind === 'manual' ? (backup.reason ?? '') : '',
    ].map(printable),
  );
  const head = ['', 'taken', '', 'kind', 'commit', 'size', ''].map((word) => style.dim(word));
  const older = all.backups.length - offered.length;
  return [...table([head, ...rows]), ...(older > 0 ? [`idunn backup ${all.target} --list shows ${older} more.`] : [])];
}
