// Compiles the health check of a Compose project.
import type { Binding } from '../binding/schema.ts';
import type { HealthContract } from '../model/plan.ts';
import { asThroughRoute } from '../plan/health.ts';

/** The limits are generous, because the probe may fetch a whole page from a small server that is busy with a build. */
const PACE = { freshnessMs: 90_000, timeoutMs: 10_000, intervalMs: 5_000, successes: 1, failures: 3 };
/** A container must stay for some seconds before it counts as running. */
const WITHOUT_WEBSITE = { intervalMs: 2_000, successes: 3 };

/** The statuses that pass a probe. Without a health path, a 4xx passes too: `/` may need a login or not exist. */
export const passingStatuses = (path: string | undefined): number[] =>
  Array.from({ length: path === undefined ? 300 : 200 }, (_, index) => 200 + index);

/** Whether the project has a website. A route implies one, because a lone Dockerfile's binding need not name it. */
export const hasWebsite = ({ compose, route }: Binding): boolean => (compose?.website ?? route) !== undefined;

/** What the first website speaks. `undefined` without a website. */
export const protocolOf = (binding: Binding): 'http' | 'tcp' | undefined =>
  hasWebsite(binding) ? (binding.route?.protocol ?? 'http') : undefined;

/** The part of a health contract that makes the probes of further websites look like users' requests. */
export function websiteHeadersOf({ compose }: Binding): {
  readonly websiteHeaders?: Record<string, Record<string, string>>;
} {
  const entries = Object.entries(compose?.websites ?? {}).flatMap(([name, route]) => {
    const { headers } = asThroughRoute(undefined, { route });
    return headers === undefined ? [] : [[name, headers] as const];
  });
  return entries.length === 0 ? {} : { websiteHeaders: Object.fromEntries(entries) };
}

export function projectHealth(binding: Binding): HealthContract {
  const [protocol, path] = [protocolOf(binding), binding.compose?.health];
  // Unless the binding names a path, any answer shows that the route serves.
  const attended = { kind: 'attended', path: null, ...PACE, ...websiteHeadersOf(binding) } as const;
  if (protocol === undefined) return { ...attended, ...WITHOUT_WEBSITE, probe: { kind: 'process' } };
  if (protocol === 'tcp') return { ...attended, probe: { kind: 'tcp' } };

  const statuses = passingStatuses(path);
  const request = { method: 'GET', path: path ?? '/', ...asThroughRoute(undefined, binding) } as const;
  return { ...attended, path: path ?? null, probe: { kind: 'http', ...request, statuses, body: null } };
}
