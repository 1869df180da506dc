import type { OutcomeEvent } from '@idunn/client';
import { shellQuoted } from '@idunn/install/shell';
import type { Context } from '../context.ts';
import { EXIT, exitOfOutcome } from '../exit.ts';
import { type FollowOptions, followTransaction } from '../follow/follow.ts';
import { printLines } from '../render/print.ts';
import type { ChangedSecrets } from './changed-secrets.ts';

/** `--with-code`: follows the deployment that the daemon has begun after the restore. */
export async function followCode(
  context: Context,
  { target, transaction: restore }: OutcomeEvent,
  ref: string,
  options: FollowOptions,
  changed: ChangedSecrets | null,
): Promise<number> {
  const say = (text: string): void => printLines(context.environment.err, [text]);
  const restoreView = await context.client.transaction(restore);
  if (!restoreView.ok || restoreView.value.followedBy === undefined) {
    say(`The daemon does not answer. The deployment is recorded, and idunn status ${target} --watch shows it.`);
    return EXIT.going;
  }
  const transaction = restoreView.value.followedBy;
  const request = { kind: 'up', operationId: transaction, target, ref } as const;
  const code = exitOfOutcome(await followTransaction(context, { request, target, transaction }, options));
  if (code === EXIT.done || code === EXIT.going) return code;
  say(`${target} has the restored data, but is down. Remove the cause and run idunn up ${target} --ref ${ref}`);
  if (changed !== null) say(`${changed.text} To save that first: ${changed.saving}`);
  // The undo of a failed deployment may have kept a newer backup, so this looks for the restore's own.
  const listed = await context.client.backups(target);
  const backupBefore = listed.ok ? listed.value.backups.find(({ reason }) => reason?.includes(restore)) : undefined;
  const parts =
    restoreView.value.parts && backupBefore?.parts?.some(({ file }) => file !== null) ? ' --with-parts' : '';
  if (backupBefore && !backupBefore.afterFailure)
    say(`To go back, run idunn restore ${target} --from ${shellQuoted(backupBefore.file)} --with-code${parts}`);
  return EXIT.failed;
}
