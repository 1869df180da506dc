import type { DeepReadonly, FleetAnswer, FleetStatus, Incidents, LiveMessage, Status } from '@idunn/client';
import { type Refusal, refusal } from '@idunn/kernel';
import { ROUTES, type Routed } from './permit.ts';

type Sees = (target: string) => boolean;

/**
 * The fleet's status for a person with only some services. It is built field by field, so that new fields do not leak.
 */
function fleetPart(status: DeepReadonly<FleetStatus>): DeepReadonly<FleetStatus> {
  const { schema, fleet, machine, directory, daemon, separation } = status;
  return { schema, fleet, machine, directory, daemon, separation, faults: [], incidents: [] };
}

/** For each route about all services, the part of its answer that a person with only some of them gets. */
export const NARROWED: Readonly<Record<string, (answer: never, sees: Sees) => unknown>> = {
  'GET /v1/status': (status: Status, sees) => ({
    ...fleetPart(status),
    stateVersion: status.stateVersion,
    targets: status.targets.filter(({ target }) => sees(target)),
  }),
  'GET /v1/live': (message: LiveMessage, sees) => ({
    ...message,
    ...(message.fleet && { fleet: fleetPart(message.fleet) }),
    targets: message.targets.filter(({ target }) => sees(target)),
    removed: message.removed.filter(sees),
  }),
  'GET /v1/fleet'({ schema, fleet, machine, directory, targets }: FleetAnswer, sees) {
    return { schema, fleet, machine, directory, targets: targets.filter(sees), profiles: {}, faults: [] };
  },
  'GET /v1/incidents'({ schema, fleet, incidents }: Incidents, sees) {
    return { schema, fleet, incidents: incidents.filter(({ subject }) => sees(subject)) };
  },
  'GET /v1/traffic': ({ requests }: { requests: object }, sees) => ({
    requests: Object.fromEntries(Object.entries(requests).filter(([target]) => sees(target))),
  }),
};

/** These routes ask the visitor what it sees, or their path names a service's deployment or build. */
const SELF_LIMITING: ReadonlySet<string> = new Set([
  'GET /v1/events',
  'GET /v1/history',
  'GET /v1/summaries',
  'GET /v1/releases',
  'GET /v1/releases/:build',
  'GET /v1/transactions/:id',
  'GET /v1/inspect/:id',
]);

/** Why a person with only some services may not ask this, although the role allows it. `null` if they may. */
export async function whyUnseen(
  sees: Sees,
  route: string,
  { params, query, ...request }: Routed & { readonly query: Routed['params'] },
): Promise<Refusal | null> {
  // A rule that reads a POST's body asks for the steward of the service there.
  const isStewarded = route.startsWith('POST') && typeof ROUTES[route] === 'function';
  const isLimited = 'target' in params || isStewarded || SELF_LIMITING.has(route) || Object.hasOwn(NARROWED, route);
  const owns = async (id: unknown): Promise<boolean> =>
    typeof id === 'string' && sees((await request.targetOf(id)) ?? id);
  const ids = [params['id'], query['transaction'], query['subject']].filter((one) => one !== undefined);
  const targets = [params['target'], query['target']].filter((one) => one !== undefined);
  const areOwn = targets.every((one) => typeof one === 'string' && sees(one));
  if (isLimited && areOwn && (await Promise.all(ids.map(owns))).every(Boolean)) return null;
  // One message for another's service and for a missing one, so that the person learns no names.
  return refusal('role-insufficient', 'You can see only the services that you were invited to.', {
    remedy: 'Ask an admin for access.',
  });
}
