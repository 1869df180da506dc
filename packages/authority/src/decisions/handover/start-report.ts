// Reads what the start of several containers waits for. Their host says so in the presence.

import { startsWithMark } from '@idunn/kernel/messages';
import { slotOf } from '../steps/evidence.ts';
import { keepsUnchanged } from './kept.ts';
import type { HandoverContext } from './progress.ts';

export interface StartStatus {
  readonly text: string;
  /** The start may still succeed, but nothing seems to work on it. */
  readonly isStalled: boolean;
}

/** `null` unless the successor has the trait `keepsUnchanged` and the lease, and is still starting. */
export function startReportOf({ e, plan, handover, progress }: HandoverContext): StartStatus | null {
  const { id } = handover.successor.launch;
  const { presence } = slotOf(e, id);
  if (!keepsUnchanged(plan) || progress.at !== 'granted' || presence.kind !== 'seen') return null;
  const { activation, state, epoch, detail } = presence.value.presence;
  if (activation !== id || state !== 'warming' || epoch !== progress.epoch || detail === '') return null;
  return { text: detail, isStalled: startsWithMark(detail, 'stalled') };
}
