import type { RelinquishAnswer } from '../../ports/channel-port.ts';
import type { Handover } from '../../records/handover.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

/** An incumbent that wrote this recently has active clients, so the successor will write soon. */
const RECENT_MS = 100;
/** How long the admission waits for the report of the successor's first write. */
const PATIENCE_MS = 100;

/** Time from the incumbent's last accepted write to the candidate's first. `null` if either never wrote. */
export function writeGapMs(e: DeployEvidence, handover: Handover, epoch: number | null): number | null {
  const first = firstWrite(e, handover, epoch);
  const last = lastWrite(e, handover);
  return first === null || last === null ? null : Math.max(0, first - last.atMs);
}

/**
 * Until when the admission waits for the first write, to report the write gap; `null` if it need not wait. The
 * successor already serves meanwhile.
 */
export function firstWriteDueMs(e: DeployEvidence, handover: Handover, epoch: number | null): number | null {
  const last = lastWrite(e, handover);
  const seenMs = e.marks.reached['route-observed'];
  if (last === null || seenMs === undefined || firstWrite(e, handover, epoch) !== null) return null;
  const untilMs = seenMs + PATIENCE_MS;
  return last.agoMs < RECENT_MS && e.now.monotonicMs < untilMs ? untilMs : null;
}

function firstWrite(e: DeployEvidence, handover: Handover, epoch: number | null): number | null {
  const first = e.marks.firstWrites[handover.successor.launch.id];
  return first !== undefined && first.epoch === epoch ? first.atMs : null;
}

/** The signed time of the incumbent's last write, and the age of that write when the incumbent replied. */
function lastWrite(e: DeployEvidence, handover: Handover): { readonly atMs: number; readonly agoMs: number } | null {
  const holder = handover.origin?.activation ?? null;
  const answered = holder === null ? undefined : e.answers[`relinquish ${holder} ${handover.requestId}`];
  if (answered?.outcome.ok !== true) return null;
  const answer = answered.outcome.value as RelinquishAnswer;
  if (answer.kind === 'silent' || answer.lastWriteAtMs === null) return null;
  return { atMs: answer.lastWriteAtMs, agoMs: answered.atMs - answer.lastWriteAtMs };
}
