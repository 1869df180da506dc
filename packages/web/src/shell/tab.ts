import { useEffect } from 'react';
import { counted, HEALTH_WORDS } from '../components/index.ts';
import { useLive } from '../live/index.ts';
import type { LiveStore } from '../live/store.ts';
import { isNotUp } from '../views/fleet/order.ts';

const ICONS = {
  calm: new URL('./icons/calm.svg', import.meta.url),
  attention: new URL('./icons/attention.svg', import.meta.url),
  failed: new URL('./icons/failed.svg', import.meta.url),
  // Inlined, because this icon is needed when the daemon cannot serve it.
  stale: new URL('./icons/stale.svg?inline', import.meta.url),
};

export const openIncidents = ({ fleet, targets }: LiveStore): number =>
  targets.reduce((sum, { incidents }) => sum + incidents.length, fleet?.incidents.length ?? 0);

function summarizeProblems(live: LiveStore): string {
  const parts = (['unhealthy', 'degraded', 'waiting', 'unknown'] as const).flatMap((health) => {
    const { length } = live.targets.filter((target) => target.health === health);
    return length === 0 ? [] : [`${length} ${HEALTH_WORDS[health]}`];
  });
  const [incidents, faults] = [openIncidents(live), live.fleet?.faults.length ?? 0];
  const notUp = live.targets.filter(isNotUp).length;
  if (notUp > 0) parts.push(`${notUp} not up`);
  if (incidents > 0) parts.push(counted(incidents, 'incident'));
  if (faults > 0) parts.push(counted(faults, 'file fault'));
  return parts.join(', ');
}

/**
 * Shows the fleet's problems in the tab's title and icon, so they are visible from a background tab. Returns their
 * summary.
 */
export function useTab(view: string): string {
  const state = useLive((live) => live.connection.state);
  const fleet = useLive((live) => live.fleet?.fleet);
  const trouble = useLive(summarizeProblems);
  const isAnyUnhealthy = useLive((live) => live.targets.some(({ health }) => health === 'unhealthy'));
  useEffect(() => {
    document.title = [state === 'stale' ? 'Stale' : trouble, view, fleet, 'Idunn'].filter(Boolean).join(' · ');
    const kind = trouble === '' ? 'calm' : isAnyUnhealthy ? 'failed' : 'attention';
    document.querySelector('link[rel=icon]')?.setAttribute('href', ICONS[state === 'live' ? kind : 'stale'].href);
  }, [state, fleet, trouble, isAnyUnhealthy, view]);
  return trouble;
}
