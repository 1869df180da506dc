import { type Plan, traitsOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { usedState } from '../../model/replica-plan.ts';
import type { ObservedLaunch } from '../../records/replica.ts';
import { type DeployEvidence, slotOf } from '../steps/evidence.ts';
import { interpreterChanged } from './sealed.ts';

/** What a process reports about itself, after Idunn has checked it against the grant. */
export type JudgedPresence =
  | { readonly kind: 'silent' }
  | { readonly kind: 'warming' }
  /** The process is active. If it has state, it reports exactly the granted epoch. */
  | { readonly kind: 'active' }
  | { readonly kind: 'wrong'; readonly why: Refusal };

const SILENT: JudgedPresence = { kind: 'silent' };

/**
 * Judges the newest presence of one activation, from the observer and from the lease connection. A presence of another
 * activation is ignored (I5). One that claims an ungranted lease fails the candidate (I1). `granted` is the epoch that
 * the row gives this activation, or `null`. `alone` means that no observer is needed. `brought` is a launch of the
 * admitted release, which may run under a changed host interpreter.
 */
export function judgePresence(
  e: DeployEvidence,
  plan: Plan,
  activation: string,
  lease: { readonly granted: number | null; readonly alone?: boolean; readonly brought?: ObservedLaunch },
): JudgedPresence {
  const { correlation, presence } = slotOf(e, activation);
  const relayed = correlation.kind === 'seen' && correlation.value.activation === activation ? correlation.value : null;
  const hasNewInterpreter = lease.brought !== undefined && interpreterChanged(plan, lease.brought) !== null;
  const disagreement = relayed?.disagreements.find(
    ({ code }) => !(hasNewInterpreter && code === 'executable-mismatch'),
  );
  if (disagreement !== undefined) {
    return { kind: 'wrong', why: refusal(disagreement.code, disagreement.detail) };
  }

  const direct =
    presence.kind === 'seen' && presence.value.presence.activation === activation ? presence.value.presence : null;
  const reports = [relayed?.present ?? null, direct].filter((report) => report !== null);
  for (const report of reports) {
    if (claimsTooMuch(plan, report, lease.granted)) {
      return {
        kind: 'wrong',
        why: refusal(
          'wrote-before-lease',
          `It says ${report.state} under lease ${report.epoch ?? 'none'}; Idunn gave it ${lease.granted ?? 'none'}.`,
        ),
      };
    }
  }

  const firstWrite = e.marks.firstWrites[activation];
  if (firstWrite !== undefined && (lease.granted === null || firstWrite.epoch > lease.granted)) {
    return {
      kind: 'wrong',
      why: refusal('wrote-before-lease', `It wrote under lease ${firstWrite.epoch}, which Idunn never gave it.`),
    };
  }
  if (reports.some(({ state }) => state === 'failed')) {
    // A pod gets its own remedy: it may lack room or its image, which no change to the program would fix.
    const isPod = direct?.instance !== undefined && !traitsOf(usedState(plan)).keepsUnchanged;
    const advice = isPod ? { remedy: 'Fix what the cluster reports, and run idunn up again.' } : {};
    return {
      kind: 'wrong',
      why: refusal('candidate-failed', direct?.detail || 'It reports that it has failed.', advice),
    };
  }

  // After the grant, a presence on the lease connection counts immediately. Before the grant, only the observer's
  // report counts (I4).
  const relayedOnly = lease.granted === null && plan.state !== null && lease.alone !== true;
  const decisive = relayedOnly ? relayed?.present : (direct ?? relayed?.present);
  if (decisive === null || decisive === undefined) return SILENT;
  if (decisive.state === 'active' && (plan.state === null || decisive.epoch === lease.granted))
    return { kind: 'active' };
  const isRelayed = relayed !== null && relayed.present !== null;
  return isRelayed || (lease.alone === true && direct !== null) ? { kind: 'warming' } : SILENT;
}

function claimsTooMuch(
  plan: Plan,
  report: { readonly state: string; readonly epoch: number | null },
  granted: number | null,
): boolean {
  if (plan.state === null) return report.epoch !== null;
  if (report.epoch !== null && (granted === null || report.epoch > granted)) return true;
  return granted === null && report.state === 'active';
}
