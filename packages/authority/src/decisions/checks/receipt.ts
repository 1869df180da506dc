import { type Refusal, refusal } from '@idunn/kernel';
import type { Correlation } from '../../ports/observer-port.ts';
import type { Handover } from '../../records/handover.ts';
import { type DeployEvidence, slotOf } from '../steps/evidence.ts';

/**
 * The successor's Ready receipt. An earlier receipt counts only while the observer is unreachable (I4). A receipt for
 * another activation never counts (I5).
 */
export function currentReceipt(e: DeployEvidence, handover: Handover): Correlation['ready'] {
  const { id } = handover.successor.launch;
  const { correlation } = slotOf(e, id);
  const said = correlation.kind === 'seen' && correlation.value.activation === id ? correlation.value.ready : null;
  const receipt = correlation.kind === 'unknown' ? (e.marks.receipts[id] ?? handover.receipt ?? null) : said;
  return receipt !== null && receipt.activation === id ? receipt : null;
}

/** The reason to wait while the observer is unreachable; `null` if it is reachable. */
export function observerAway(e: DeployEvidence, activation: string): Refusal | null {
  const { correlation } = slotOf(e, activation);
  return correlation.kind === 'unknown'
    ? refusal('observer-unreachable', `The observer: ${correlation.because}.`)
    : null;
}
