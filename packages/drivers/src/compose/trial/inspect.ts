// Observes a project that has started on its copy, as the daemon has ordered.
import type { Inspection, InspectionOrders } from '@idunn/authority';
import type { FreshStart } from './attempt.ts';
import type { IsolatedCopy } from './copy.ts';
import { sendRequests } from './requests.ts';

export interface TimedInspection {
  readonly inspection: Inspection;
  readonly inspectionMs: number;
}

export async function inspectCopy(
  { context }: IsolatedCopy,
  started: FreshStart,
  orders: InspectionOrders,
  _signal: AbortSignal,
): Promise<TimedInspection> {
  const beganMs = context.clock.monotonicMs();
  const replayed = orders.requests.length === 0 ? null : await sendRequests(context, started, orders);
  return { inspection: { pages: replayed?.pages ?? [] }, inspectionMs: context.clock.monotonicMs() - beganMs };
}
