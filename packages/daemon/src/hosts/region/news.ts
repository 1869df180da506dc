import { askedEntry, type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { Json } from '@idunn/kernel';
import type { RegionEvent } from '@idunn/region';
import { IDUNN } from './caller.ts';
import type { RegionDeps } from './membership.ts';

export interface RegionNews {
  readonly kind: string;
  readonly subject: string;
  readonly body: Readonly<Record<string, Json>>;
}

export function newsOf({ event, ...body }: RegionEvent): RegionNews {
  return { kind: `region.${event}`, subject: 'service' in body ? body.service : WHOLE_FLEET, body };
}

/**
 * Records a region event in the history and publishes it. A failed write is only logged, because the event has already
 * happened.
 */
export async function tell({ context, emit }: RegionDeps, news: RegionNews, by: Requester = IDUNN): Promise<void> {
  const atMs = context.machine.clock.wallMs();
  const entry = askedEntry(by, { ...news, atMs });
  const { kind, subject: target, body } = entry;
  context.log.info({ part: 'region', target, body }, kind);
  emit({ event: 'region', at: new Date(atMs).toISOString(), target, transaction: null, kind, body });
  await context.store
    .commit({ mutations: [], history: [entry] })
    .catch((err: unknown) => context.log.error({ err }, `${kind} is not in the history`));
}
