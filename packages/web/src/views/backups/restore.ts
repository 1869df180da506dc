// The requests of `idunn restore`, with and without `--with-code` and `--with-parts`.
import type { Answer, BackupAnswer, BackupTrial, TargetStatus } from '@idunn/client';
import { commitText } from '@idunn/client/timeline';
import { codeVersionOf } from '@idunn/schemas/traits';
import { awaitTransaction, type ReportProgress, runCommand, type TaskState } from '../../actions/task.tsx';
import { post } from '../../api.ts';
import { namesReplacedBackup } from './kinds.ts';

export interface Restore {
  readonly status: TargetStatus;
  readonly backup: BackupAnswer;
  readonly withCode: boolean;
  readonly withParts?: boolean;
}

/** The page names a backup by its id, never by its path. */
export const idOf = ({ file }: { readonly file: string }): string => file.slice(file.lastIndexOf('/') + 1);

const declined = (reason: string, remedy: string): Answer<never> => ({
  ok: false,
  refusal: { code: 'backup-not-accepted', reason, remedy },
});

/** Refuses a backup on which the live code would not start. The daemon makes the other checks. */
export async function checkRestore({ status, backup, withCode }: Restore): Promise<Answer<unknown>> {
  const { target, admitted } = status;
  const chosen = { target, file: idOf(backup) };
  const isOtherCode = !withCode && admitted !== null && codeVersionOf(admitted) !== backup.revision;
  const liveCodeRun = isOtherCode ? await post<BackupTrial>('/v1/backups/try', chosen) : null;
  if (liveCodeRun?.ok === false && liveCodeRun.refusal.code === 'daemon-unreachable') return liveCodeRun;
  // Refuse if the run on the backup failed, or if it used another commit than the live one.
  return liveCodeRun?.ok &&
    (liveCodeRun.value.outcome === 'failed' || liveCodeRun.value.commit !== (admitted && codeVersionOf(admitted)))
    ? declined(
        `The live code does not run on this backup. ${liveCodeRun.value.reason ?? ''}`,
        'Go back to its code too.',
      )
    : { ok: true, value: null };
}

/** Sends one command, and reports on it. The daemon finishes it even if the page is closed. */
export async function restore(
  { status, backup, withCode, withParts }: Restore,
  report: ReportProgress,
): Promise<TaskState> {
  const { target } = status;
  report(`Restoring ${target}…`);
  const options = { ...(withCode && { withCode }), ...(withParts && { withParts }) };
  const restored = await runCommand({ kind: 'restore', target, file: idOf(backup), ...options });
  if (!restored.ok) {
    const text = restored.isOpen ? 'The timeline will show how the restore ends.' : 'The data was not restored.';
    return { ...restored, tone: 'bad', text };
  }

  const { phases, result, followedBy, parts = [] } = restored.value;
  for (const part of parts) {
    const ended = await awaitTransaction(part.transaction);
    if (ended.ok) continue;
    const text = `${target} is restored, but ${part.target} ${ended.isOpen ? 'may not be' : 'is not'}.`;
    return { ...ended, tone: 'bad', text };
  }

  const hasUndoBackup = namesReplacedBackup(phases.at(-1)?.note ?? '');
  const undo = hasUndoBackup ? 'To undo this, restore the newest backup “Before a restore”.' : phases.at(-1)?.note;
  const notes = [undo, ...(result?.warnings ?? [])].join(' ');
  if (followedBy === undefined) return { tone: 'good', text: `The data is restored. ${notes}` };

  const commit = commitText({ commit: backup.revision });
  report(`Deploying ${commit} on the restored data…`);
  const deployment = await awaitTransaction(followedBy);
  if (deployment.ok) return { tone: 'good', text: `The data is restored, and ${commit} is live. ${notes}` };
  return {
    ...deployment,
    tone: 'bad',
    text:
      `The data is restored. ${target} ${deployment.isOpen ? 'may be' : 'is'} down ` +
      `until you deploy ${commit}. ${notes}`,
  };
}
