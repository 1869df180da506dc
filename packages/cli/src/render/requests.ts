import type { OutcomeEvent, PlanAnswer } from '@idunn/client';
import { duration, plural } from './words.ts';

/** The router refused or cut requests during the switch. */
export const failedRequests = ({ requests }: Pick<OutcomeEvent, 'requests'>): number =>
  requests.measured === false ? 0 : requests.failed;

/** One sentence for each cause of failed requests, with the setting that bounds it. */
export function failedRequestLines(event: Pick<OutcomeEvent, 'requests' | 'target' | 'pause'>): string[] {
  if (failedRequests(event) === 0) return [];
  const { failed, cut = 0, full = 0 } = event.requests;
  const file = `bindings/${event.target}.toml`;
  const hold = event.pause === undefined ? 'the hold' : `the hold of ${duration(event.pause.holdMs)}`;
  const causes: [number, string][] = [
    [failed - cut - full, `no process answered within ${hold}. See route.hold_ms`],
    [full, 'too many were waiting already. Raise route.hold_requests and route.hold_bytes'],
    [cut, 'the process was stopped before it had answered. Raise rollout.drain_ms or deadlines.relinquish_ms'],
  ];
  return causes.flatMap(([count, why]) =>
    count > 0 ? [`${plural(count, 'request')} failed: ${why} in ${file}.`] : [],
  );
}

/** What a deployment gives the requests that the old version has begun. */
export function openRequestsOf({ health, state, rollout, route, drainMs, deadlines }: PlanAnswer): string {
  const drain = `drain ${duration(drainMs)}`;
  const isGated = state !== null && (health.kind !== 'idunn' || state.fence === 'tree-empty');
  if (route === null || (!isGated && rollout.strategy !== 'stop-then-start')) return drain;
  const [graceMs, setting] = state === null ? [deadlines.stopMs, 'stop_ms'] : [deadlines.relinquishMs, 'relinquish_ms'];
  const short = `get 500 ms, then SIGTERM and ${duration(graceMs)} (deadlines.${setting})`;
  return route.proxy === undefined ? `${drain} before the pause; later requests ${short}` : `open requests ${short}`;
}
