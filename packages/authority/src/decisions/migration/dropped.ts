// Asks before a deployment drops the data that a container has outside its volumes.

import type { Plan } from '@idunn/config';
import { asking, consentTo, DROPS_DATA, type Question, type Refusal, unanswered } from '@idunn/kernel';
import type { DroppedData } from '../../ports/migration-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { asksForLook } from '../candidate/look.ts';

const questionOf = ({ service, path }: DroppedData): Question => ({
  consent: consentTo('drop', `${service}:${path}`),
  danger: `The container ${service} has data at ${path}, outside its volumes. Its successor would start without that.`,
});

/**
 * A rollback never waits for an answer, and a site that is down waits only if the deployment `replacesCode` that has
 * served. A look replaces nothing, and a preview has only a copy of the data.
 */
export function whyDrops(
  tx: TransactionRecord,
  { previewOf }: Pick<Plan, 'previewOf'>,
  replacesCode: boolean,
  dropped: readonly DroppedData[] = [],
): Refusal | null {
  const { request } = tx;
  if (request.kind !== 'up' || asksForLook(tx) || previewOf !== undefined) return null;
  const open = dropped.filter(
    (one) => (replacesCode || !one.isDown) && unanswered([questionOf(one)], request.accept).length > 0,
  );
  if (open.length === 0) return null;
  const advice = open.map((one) => one.advice).join(' ');
  const otherwise = `${advice} A new volume starts with the present files, and is in every backup.`;
  return asking(DROPS_DATA, open.map(questionOf), { otherwise });
}
