// Asks before a restore replaces a database by one that lacks a part of its backup.
import type { RestoreRequest } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import { asking, consentTo, type Refusal, unanswered } from '@idunn/kernel';
import { startsWithMark } from '@idunn/kernel/messages';

const isLoss = (warning: string): boolean =>
  (['objectsNotLoaded', 'rowsNotLoaded', 'widerRights'] as const).some((mark) => startsWithMark(warning, mark));

/** `warnings` are those of the load. A question must not keep a service down, and a copy's data may be lost. */
export function whyPartlyLoaded(
  { plan: { target }, restarts, accept }: RestoreRequest,
  binding: Partial<Pick<Binding, 'preview_of' | 'staging_of'>> | undefined,
  warnings: readonly string[] = [],
): Refusal | null {
  const losses = warnings.filter(isLoss);
  if (losses.length === 0 || !restarts || (binding?.preview_of ?? binding?.staging_of) !== undefined) return null;
  const danger = `The restored database of ${target} would differ from its backup. ${losses.join(' ')}`;
  const open = unanswered([{ consent: consentTo('loss', target), danger }], accept);
  const otherwise = 'The backup’s dump keeps all of that, so a superuser can add it after the restore.';
  return open.length === 0 ? null : asking('backup-not-accepted', open, { otherwise });
}
