import type { Admitted } from '../../records/target.ts';
import { type DeployEvidence, planOf, slotOf } from '../steps/evidence.ts';
import { routeNames } from './member.ts';
import { agreedPosition } from './rows.ts';

/** Whether the admitted replica still serves: it runs, is Ready, and both lease and route name it (I3, I4). */
export function standsAsAdmitted(e: DeployEvidence, admitted: Admitted): 'stands' | 'fallen' | 'unknown' {
  const plan = planOf(e, admitted.plan);
  const id = admitted.document.activation;
  const { process, correlation } = slotOf(e, id);
  if (process.kind === 'absent') return 'fallen';
  if (process.kind === 'unknown' || correlation.kind === 'unknown') return 'unknown';
  if (plan.state !== null) {
    if (e.rows.kind === 'unknown') return 'unknown';
    if (agreedPosition(e.rows)?.activation !== id) return 'fallen';
  }
  if (plan.route !== null) {
    if (e.route.kind === 'unknown') return 'unknown';
    if (!routeNames(e.route, id)) return 'fallen';
  }
  const ready =
    correlation.kind === 'seen' &&
    correlation.value.ready?.activation === id &&
    correlation.value.present?.fresh === true;
  if (ready && correlation.value.present?.state === 'active') return 'stands';
  // After its machine reconnects, the program needs time to send a new presence.
  const isAwaited = e.machine !== undefined && e.now.monotonicMs < e.machine.sinceMs + plan.health.freshnessMs;
  return isAwaited ? 'unknown' : 'fallen';
}
