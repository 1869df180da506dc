// Works out how long requests are held during a deployment, and how long a rehearsal may take.

import type { BindingDocument } from '../binding/parse.ts';
import { DEFAULT_HOLD_MS, DEFAULT_HOLD_REQUESTS, LONGEST_CONTRACT_HOLD_MS } from '../binding/route.ts';
import { DEFAULT_REHEARSAL_MS } from '../binding/schema.ts';
import type { Plan, RouteContract } from '../model/plan.ts';
import { SLOW_START_HOLD_MS } from './route.ts';

/**
 * The lower and upper bounds on how long a request may be held for a deployment, unless the binding sets
 * `route.hold_ms`.
 */
export const LONG_HOLD_MS = 120_000;
export const LONGEST_HOLD_MS = 600_000;
/** The safety factor for a measured pause. The real one includes the stop, and shares the machine with the clients. */
const MARGIN = 2;
/**
 * The most requests held in a long pause: half of a listener's connections. At about 7 KiB each, they cost the router
 * 56 MiB in addition to `route.hold_bytes`.
 */
const LONG_HOLD_REQUESTS = 8_192;

/**
 * The values in a plan when the binding omits a setting. Idunn actually waits longer, but the plan keeps these values
 * because its digest covers them.
 */
const DEFAULTS: Record<'route.hold_ms' | 'route.hold_requests' | 'rehearsal.timeout_ms', readonly number[]> = {
  'route.hold_ms': [DEFAULT_HOLD_MS, SLOW_START_HOLD_MS],
  'route.hold_requests': [DEFAULT_HOLD_REQUESTS],
  'rehearsal.timeout_ms': [DEFAULT_REHEARSAL_MS],
};

type WaitSetting = keyof typeof DEFAULTS;

/**
 * The settings that the binding explicitly sets to a default value, which the plan cannot distinguish from omitting
 * them. Each is `SETTING=VALUE`, because a rollback compares the list with an older plan.
 */
export function explicitWaits({ document }: BindingDocument): readonly string[] {
  return (Object.keys(DEFAULTS) as WaitSetting[]).flatMap((setting) => {
    const [table = '', key = ''] = setting.split('.');
    const value = (document.value[table] as Readonly<Record<string, unknown>> | undefined)?.[key];
    return DEFAULTS[setting].includes(Number(value)) ? `${setting}=${Number(value)}` : [];
  });
}

const isLeftOut = (setting: WaitSetting, ms: number, explicit: readonly string[]): boolean =>
  DEFAULTS[setting].includes(ms) && !explicit.includes(`${setting}=${ms}`);

/** The longest that a request may be held for a deployment, whatever the rehearsal measures. */
export const longestHoldMs = ({ holdMs }: RouteContract, explicit: readonly string[] = []): number =>
  isLeftOut('route.hold_ms', holdMs, explicit) ? LONGEST_HOLD_MS : holdMs;

/**
 * How long a request may be held for this pause. If no rehearsal measured the pause, the start may take its full
 * deadline.
 */
export function holdMsFor({ route, deadlines }: Plan, measuredMs: number | null, explicit?: readonly string[]): number {
  if (route === null) return 0;
  const startMs = Math.max(deadlines.warmingMs, deadlines.readyMs);
  const neededMs = measuredMs === null ? deadlines.stopMs + startMs : MARGIN * Math.ceil(measuredMs);
  return Math.min(Math.max(neededMs, LONG_HOLD_MS), longestHoldMs(route, explicit));
}

/** A route of a region, with how long and how many requests may wait while its service changes machines. */
export interface MovableRoute extends RouteContract {
  readonly moveHold?: Pick<RouteContract, 'holdMs' | 'holdRequests'>;
}

/** `mayStartSlowly`: the service starts its own databases, so a move may take as long as a deployment. */
export const withMoveHold = (
  route: RouteContract,
  explicit: readonly string[],
  mayStartSlowly = false,
): MovableRoute => ({
  ...route,
  moveHold: {
    holdMs: Math.min(longestHoldMs(route, explicit), mayStartSlowly ? LONGEST_HOLD_MS : LONGEST_CONTRACT_HOLD_MS),
    holdRequests: holdRequestsFor(route, explicit),
  },
});

/** How many requests may wait for a deployment. */
export const holdRequestsFor = ({ holdRequests }: RouteContract, explicit: readonly string[] = []): number =>
  isLeftOut('route.hold_requests', holdRequests, explicit) ? LONG_HOLD_REQUESTS : holdRequests;

/** By default, a rehearsal gets as much time as the real start. */
export function withRehearsalTime(plan: Plan, explicit: readonly string[] = []): Plan {
  const { rehearsal, deadlines } = plan;
  if (rehearsal === null || !isLeftOut('rehearsal.timeout_ms', rehearsal.timeoutMs, explicit)) return plan;
  return { ...plan, rehearsal: { ...rehearsal, timeoutMs: Math.max(rehearsal.timeoutMs, deadlines.readyMs) } };
}

/**
 * How long a replay waits for the app to become healthy on its copy. By default that is as long as the real start may
 * take: a longer wait would only delay the refusal of a broken version. `timeoutMs` is the binding's
 * `rehearsal.timeout_ms`, which the plan of an app without stores lacks.
 */
export function replayStartMs({ state, deadlines }: Plan, timeoutMs: number, explicit: readonly string[]): number {
  if (!isLeftOut('rehearsal.timeout_ms', timeoutMs, explicit)) return timeoutMs;
  return state === null ? deadlines.warmingMs : Math.max(timeoutMs, deadlines.readyMs);
}
