import type { LiveRoute } from '../proxy/route.ts';
import type { Certificates } from '../tls/certificates.ts';

/** What a successor would lose of this route, because it is only in memory. Returns `null` if there is nothing. */
export function whyBusy(route: LiveRoute, certificates: Certificates): string | null {
  const awaitsWake = route.sleep !== null && route.line.length > 0;
  const holds = route.holding || route.quiescence !== null;
  if (holds || route.awaitsHome || awaitsWake) return `route ${route.name} holds its requests`;
  if (!route.atRest) return `route ${route.name} is draining`;
  const states = route.served === null ? [] : certificates.states(route.served.contract);
  const broken = states.find(({ problem }) => problem !== null);
  return broken === undefined ? null : `${broken.file} could not be read again`;
}
