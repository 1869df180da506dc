import type { TargetStatus } from '@idunn/client';
import { errorLineOf, withoutLaunchIds } from '@idunn/client/words';
import { ago } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { fit } from '../render/table.ts';

const COLUMNS = 200;

/** Why the last deployment failed, and the command that shows all of it. */
export function failureLines({ failed }: TargetStatus, nowMs: number, style: Style): string[] {
  if (failed === undefined) return [];
  const { transaction, at, refusal } = failed;
  const whole = style.isBrief ? withoutLaunchIds(refusal.reason) : refusal.reason;
  const [reason = ''] = whole.split(/\n|; its (?:first|last) lines:/);
  const error = errorLineOf(refusal);
  return [
    `${style.bad('failed')}  the last deployment, ${ago(at, nowMs)}: ${fit(printable(reason), COLUMNS)}`,
    ...(error === undefined ? [] : [`        | ${fit(printable(error.trim()), COLUMNS)}`]),
    `        idunn inspect ${transaction.slice(0, 'tx-'.length + 8)} shows why`,
  ];
}
