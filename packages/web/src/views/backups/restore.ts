// The requests of `idunn restore`, with and without `--with-code`.
import type { Answer, BackupAnswer, BackupTrial, TargetStatus } from '@idunn/client';
import { commitText } from '@idunn/client/timeline';
import { type ReportProgress, runCommand, type TaskState } from '../../actions/task.tsx';
import { post } from '../../api.ts';

export interface Restore {
  readonly status: TargetStatus;
  readonly backup: BackupAnswer;
  readonly withCode: boolean;
}

/** The page names a backup by its id, never by its path. */
export const idOf = ({ file }: { readonly file: string }): string => file.slice(file.lastIndexOf('/') + 1);

const declined = (reason: string, remedy: string): Answer<never> => ({
  ok: false,
  refusal: { code: 'backup-not-accepted', reason, remedy },
});

/** Refuses what can be foreseen, while the service still runs. */
export async function checkRestore({ status, backup, withCode }: Restore): Promise<Answer<unknown>> {
  const { target, admitted, freezes } = status;
  const chosen = { target, file: idOf(backup) };
  if (withCode) {
    if (freezes.length > 0)
      return declined(`${target} is frozen, so its code cannot change.`, 'Clear the freeze first.');
    const verified = await post('/v1/backups/verify', chosen);
    // The live code need not accept the backup, since it will not run on it.
    if (!verified.ok && verified.refusal.code !== 'backup-not-accepted') return verified;
    return post('/v1/plan', { target, ref: backup.revision });
  }
  const isOtherCode = admitted !== null && admitted.revision !== backup.revision;
  const tried = isOtherCode ? await post<BackupTrial>('/v1/backups/try', chosen) : null;
  if (tried?.ok === false && tried.refusal.code === 'daemon-unreachable') return tried;
  return tried?.ok && (tried.value.outcome === 'failed' || tried.value.commit !== admitted?.revision)
    ? declined(`The live code does not run on this backup. ${tried.value.reason ?? ''}`, 'Go back to its code too.')
    : { ok: true, value: null };
}

/** With the code, the service goes down first. Wherever this is interrupted, no code starts on other code's data. */
export async function restore({ status, backup, withCode }: Restore, report: ReportProgress): Promise<TaskState> {
  const { target } = status;
  const stopped = withCode ? status.admitted?.revision : undefined;
  report(withCode ? `Restoring ${target}. Keep this page open, or it stays down…` : `Restoring ${target}…`);
  const down = stopped === undefined ? null : await runCommand({ kind: 'down', target });
  if (down?.ok === false) {
    const doubt = down.isOpen ? ` ${target} may be down: see the timeline.` : '';
    return { ...down, tone: 'bad', text: `The data was not restored.${doubt}` };
  }
  const restored = await runCommand({ kind: 'restore', target, file: idOf(backup) });
  if (!restored.ok) {
    const back =
      stopped !== undefined && !restored.isOpen && (await runCommand({ kind: 'up', target, ref: stopped })).ok;
    const text = restored.isOpen ? 'The timeline will show how the restore ends.' : 'The data was not restored.';
    return { ...restored, tone: 'bad', text: stopped === undefined || back ? text : `${text} ${target} is down.` };
  }
  const { phases, result } = restored.value;
  const isKept = phases.at(-1)?.note?.includes('_replaced');
  const undo = isKept ? 'To undo this, restore the newest backup “Before a restore”.' : phases.at(-1)?.note;
  const notes = [undo, ...(result?.warnings ?? [])].join(' ');
  if (!withCode) return { tone: 'good', text: `The data is restored. ${notes}` };
  const commit = commitText({ commit: backup.revision });
  report(`Deploying ${commit} on the restored data…`);
  const up = await runCommand({ kind: 'up', target, ref: backup.revision });
  if (up.ok) return { tone: 'good', text: `The data is restored, and ${commit} is live. ${notes}` };
  return {
    ...up,
    tone: 'bad',
    text: `The data is restored. ${target} ${up.isOpen ? 'may be' : 'is'} down until you deploy ${commit}. ${notes}`,
  };
}
