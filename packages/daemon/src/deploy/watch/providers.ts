// Tells whether a service that the watched one needs has had an outage, which would explain its errors. Pure.
import type { DeepReadonly, TargetStatus } from '@idunn/client';

/** How long after a provider's restart its clients may still fail, until they have reconnected or restarted. */
const AFTERMATH_MS = 60_000;

type ProviderStatus = DeepReadonly<Pick<TargetStatus, 'target' | 'project'>>;

/**
 * A provider counts as Ready while one of its containers is being replaced or restarted, so this looks at each.
 * A container that started before the watch began cannot explain errors that came later.
 */
export function outageOf(
  { target, project }: ProviderStatus,
  { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
): string | null {
  const down = project?.containers.find(({ isOneOff, state, trouble, since }) => {
    const isFresh = since !== null && Date.parse(since) > Math.max(sinceMs, nowMs - AFTERMATH_MS);
    return !isOneOff && state !== 'completed' && (state !== 'running' || trouble !== null || isFresh);
  });
  return down === undefined ? null : `${down.name} of ${target}, which it needs, had an outage`;
}
