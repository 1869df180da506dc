// Asks before a deployment drops the data that a container has outside its volumes.

import type { Plan } from '@idunn/config';
import { asking, consentToDrop, DROPS_DATA, type Question, type Refusal, unanswered } from '@idunn/kernel';
import type { DroppedData } from '../../ports/migration-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { asksForLook } from '../candidate/look.ts';

/** Says in whole sentences what a container has outside its volumes. */
export const describeOwnData = ({ service, path, unknownBecause }: DroppedData): string =>
  unknownBecause === undefined
    ? `The container ${service} has data at ${path}, outside its volumes.`
    : `Idunn could not search the container ${service} (${unknownBecause}). It may have data outside its volumes.`;

const questionOf = (data: DroppedData): Question => ({
  consent: consentToDrop(data.service, data.path),
  danger: `${describeOwnData(data)} Its successor would start without that.`,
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
