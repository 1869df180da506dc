// After an outage of the API server, kube-proxy and ingress controllers reconnect later than Idunn does. Until then
// they send requests to the pods that the Service selected before. Kubernetes does not report when they have caught up.

import type { MachineEvidence } from '../../model/machine-evidence.ts';
import type { Replica } from '../../records/replica.ts';
import { isRevoked } from '../checks/permit.ts';
import { isPast } from '../steps/deadline.ts';
import { selfEndingWait } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

/**
 * The back-off of client-go's reflector. It doubles each delay, and its jitter may double that again, up to a minute.
 * So a proxy reconnects within twice the outage. If its watch has expired, it waits once more before it lists.
 */
const BACK_OFF = { timesOutage: 2 + 4, longestMs: 2 * 60_000, resetAfterMs: 120_000 } as const;

/** The time by which the cluster's proxies are expected to watch the API server again. */
function proxiesCurrentAtMs({ silences }: MachineEvidence): number {
  // A slow answer within one session interrupted no watch. The silence from time 0 is only the daemon's start.
  const outages = silences.filter(({ isNew, fromMs }) => isNew && fromMs > 0);
  const last = outages.at(-1);
  if (last === undefined) return 0;
  const recent = outages.filter(({ untilMs }) => last.fromMs - untilMs < BACK_OFF.resetAfterMs);
  const outageMs = recent.reduce((sum, { fromMs, untilMs }) => sum + untilMs - fromMs, 0);
  return last.untilMs + Math.min(BACK_OFF.timesOutage * outageMs, BACK_OFF.longestMs);
}

/** Keeps replaced pods running while a proxy may still send requests to them. */
export function* awaitClusterProxies(e: DeployEvidence, { plan, build }: Replica): Steps {
  if (e.machine?.isCluster !== true || planOf(e, plan).route === null) return;
  // The next command or restart may need the old pods to be gone, and its deadline is shorter than this wait.
  if (e.target.queue.length > 0 || e.target.restart !== null || isRevoked(e, build)) return;
  const untilMs = proxiesCurrentAtMs(e.machine);
  if (isPast(e, untilMs)) return;
  const what = 'the cluster’s proxies to reconnect after the outage of its API server';
  yield selfEndingWait(what, 'the old pods stop within two minutes of its return', { untilMs, wakeAtMs: untilMs });
}
