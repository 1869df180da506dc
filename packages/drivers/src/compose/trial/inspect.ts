// Observes a project that has started on its copy, as the daemon has ordered.
import type { Inspection, InspectionOrders } from '@idunn/authority';
import type { FreshStart } from './attempt.ts';
import type { IsolatedCopy } from './copy.ts';
import { hidingCredentials } from './credentials.ts';
import { watchContainers } from './processes.ts';
import { sendRequests } from './requests.ts';

export interface TimedInspection {
  readonly inspection: Inspection;
  readonly inspectionMs: number;
}

export async function inspectCopy(
  { context }: IsolatedCopy,
  fresh: FreshStart,
  orders: InspectionOrders,
  signal: AbortSignal,
): Promise<TimedInspection> {
  const started = hidingCredentials(fresh, orders.requests);
  const beganMs = context.clock.monotonicMs();
  const sending = orders.requests.length === 0 ? Promise.resolve(null) : sendRequests(context, started, orders);
  const [replayed, data] = await Promise.all([sending, started.countAfter?.(started.project, sending)]);
  const pages = replayed?.pages ?? [];
  // This comes last, so that the containers have had all the time of the other work to exit.
  const processes =
    orders.processes && (await watchContainers(context, started, { orders: orders.processes, pages }, signal));
  return {
    inspection: { pages, ...(data && { data }), ...(processes && { processes }) },
    inspectionMs: context.clock.monotonicMs() - beganMs,
  };
}
