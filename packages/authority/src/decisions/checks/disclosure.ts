// After the observer reconnects, deployments wait for its verdicts on the running programs.

import { type Evidence, seen, unknown } from '@idunn/kernel';
import type { Correlation } from '../../ports/observer-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { selfEndingWait } from '../steps/decision.ts';
import { type DeployEvidence, isGone, type VerdictStatus } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

/** The longest wait for a verdict. A running program tries to reach the observer at least every five seconds. */
export const VERDICT_LIMIT_MS = 30_000;

/** A verdict counts as missing once a presence would have gone stale. */
export const verdictUntilMs = (linkedAtMs: number, { freshnessMs }: { readonly freshnessMs: number }): number =>
  linkedAtMs + Math.min(freshnessMs, VERDICT_LIMIT_MS);

/** An observer report is a verdict only if it is about exactly this activation and includes a presence (I4, I5). */
export function verdictOf(report: Evidence<Correlation>, activation: string): VerdictStatus['verdict'] {
  if (report.kind === 'unknown') return report;
  if (report.kind === 'absent') return unknown('the observer was not told of it yet');
  const { value: correlation } = report;
  if (correlation.activation !== activation || correlation.present === null)
    return unknown('the observer has not heard it yet');
  return seen(correlation.disagreements.length > 0 ? 'disagreed' : 'agreed');
}

/**
 * The activation whose verdict counts for an admitted replica. The observer judges one activation of each incarnation,
 * so a candidate of the same release takes the incumbent's place there.
 */
export function judgedActivation(
  report: Evidence<Correlation>,
  admitted: string,
  tx: TransactionRecord | null,
): string {
  const candidate = tx !== null && 'launch' in tx.state ? tx.state.launch?.id : undefined;
  return report.kind === 'seen' && candidate !== undefined && report.value.activation === candidate
    ? candidate
    : admitted;
}

export interface Disclosure {
  /** Verdicts that must arrive before the graph changes. */
  readonly awaited: readonly VerdictStatus[];
  /** Overdue verdicts. They are shown as missing and no longer block anything. */
  readonly missing: readonly VerdictStatus[];
}

/** Splits the incarnations without a verdict into those still awaited and those overdue. */
export function decideDisclosure(nowMs: number, statuses: readonly VerdictStatus[]): Disclosure {
  const unjudged = statuses.filter(({ verdict }) => verdict.kind !== 'seen');
  return {
    awaited: unjudged.filter(({ untilMs }) => nowMs < untilMs),
    missing: unjudged.filter(({ untilMs }) => nowMs >= untilMs),
  };
}

/** A deployment waits until a reconnected observer has judged what runs, so that disagreements show first (I4). */
export function* awaitDisclosure(e: DeployEvidence, untilMs: number | null): Steps {
  const running = e.standing.filter(({ activation }) => !isGone(e, activation));
  const { awaited } = decideDisclosure(e.now.monotonicMs, running);
  if (awaited[0] === undefined) return;
  const others = awaited.length === 1 ? '' : ` and ${awaited.length - 1} more`;
  const what = `the observer, which is to judge ${awaited[0].incarnation}${others} anew`;
  const wakeAtMs = Math.min(nextLookMs(e), ...awaited.map((status) => status.untilMs));
  yield selfEndingWait(what, 'it ends by itself; idunn status shows what disagrees', { untilMs, wakeAtMs });
}
