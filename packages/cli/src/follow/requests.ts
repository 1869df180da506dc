import type { OutcomeEvent, PlanAnswer } from '@idunn/client';
import { namespaceOf } from '@idunn/client/words';
import { traitsOf } from '@idunn/schemas/traits';
import { duration, plural } from '../render/format.ts';

/** The requests that the router refused or cut during the switch, or whose clients gave up. */
export const failedRequests = ({ requests }: Pick<OutcomeEvent, 'requests'>): number =>
  requests.measured === false ? 0 : requests.failed;

/** One sentence for each cause of failed requests, with the setting that bounds it. */
export function failedRequestLines(event: Pick<OutcomeEvent, 'requests' | 'target' | 'pause'>): string[] {
  if (failedRequests(event) === 0) return [];
  const { failed, cut = 0, full = 0, abandoned = 0 } = event.requests;
  const file = `bindings/${event.target}.toml`;
  const hold = event.pause === undefined ? 'the hold' : `the hold of ${duration(event.pause.holdMs)}`;
  const drain = 'rollout.drain_ms or deadlines.relinquish_ms';
  const causes: [number, string][] = [
    [failed - cut - full - abandoned, `no process answered within ${hold}. See route.hold_ms in ${file}`],
    [full, `too many were waiting already. Raise route.hold_requests and route.hold_bytes in ${file}`],
    [cut, `the process was stopped before it had answered. Raise ${drain} in ${file}`],
    [abandoned, 'the client gave up during the pause. Shorten the start or migration, or let clients wait longer'],
  ];
  return causes.flatMap(([count, why]) => (count > 0 ? [`${plural(count, 'request')} failed: ${why}.`] : []));
}

/**
 * How long a deployment gives the old version's open requests. A test compares these times with the authority's,
 * because importing that package would slow down every command.
 */
export function openRequestsOf(plan: PlanAnswer): string {
  const { health, state, rollout, route, drainMs, deadlines } = plan;
  const drain = `drain ${duration(drainMs)}`;
  const isGated =
    state !== null && !traitsOf(state).mayOverlap && (health.kind !== 'idunn' || state.fence === 'tree-empty');
  if (route === null || (!isGated && rollout.strategy !== 'stop-then-start')) return drain;
  if (namespaceOf(plan) !== null) return 'requests fail until the new pod is ready, because a Service holds none';
  const [graceMs, setting] = state === null ? [deadlines.stopMs, 'stop_ms'] : [deadlines.relinquishMs, 'relinquish_ms'];
  const short = `get 500 ms, then SIGTERM and ${duration(graceMs)} (deadlines.${setting})`;
  return route.proxy === undefined ? `${drain} before the pause; later requests ${short}` : `open requests ${short}`;
}
