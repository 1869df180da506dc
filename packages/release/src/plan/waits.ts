import type { BindingDocument } from '../binding/parse.ts';
import { DEFAULT_HOLD_MS, DEFAULT_HOLD_REQUESTS, DEFAULT_REHEARSAL_MS } from '../binding/schema.ts';
import type { Plan, RouteContract } from '../model/plan.ts';
import { MOVE_HOLD_MS } from './route.ts';

/** Unless the binding sets `route.hold_ms`, a request may wait for a deployment at least and at most this long. */
export const LONG_HOLD_MS = 120_000;
export const LONGEST_HOLD_MS = 600_000;
/** The real pause includes the stop, and shares the machine with the clients. */
const MARGIN = 2;
/** Half the connections of a listener. At about 7 KiB each, they cost the router 56 MiB beside `route.hold_bytes`. */
const LONG_HOLD_REQUESTS = 8_192;

/**
 * What a plan holds where the binding leaves the setting out. Idunn waits longer than these values, which stay in the
 * plan because its digest covers them.
 */
const DEFAULTS: Record<'route.hold_ms' | 'route.hold_requests' | 'rehearsal.timeout_ms', readonly number[]> = {
  'route.hold_ms': [DEFAULT_HOLD_MS, MOVE_HOLD_MS],
  'route.hold_requests': [DEFAULT_HOLD_REQUESTS],
  'rehearsal.timeout_ms': [DEFAULT_REHEARSAL_MS],
};

type WaitSetting = keyof typeof DEFAULTS;

/**
 * The settings that the binding sets to a default's value, which the plan cannot tell from leaving them out. Each is
 * `SETTING=VALUE`, because a rollback holds the list against an older plan.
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

/** How long a request may wait for a deployment, whatever its rehearsal measures. */
export const longestHoldMs = ({ holdMs }: RouteContract, explicit: readonly string[] = []): number =>
  isLeftOut('route.hold_ms', holdMs, explicit) ? LONGEST_HOLD_MS : holdMs;

/** How long a request may wait for this pause. Where no rehearsal measured it, the start may use up its deadline. */
export function holdMsFor({ route, deadlines }: Plan, measuredMs: number | null, explicit?: readonly string[]): number {
  if (route === null) return 0;
  const startMs = Math.max(deadlines.warmingMs, deadlines.readyMs);
  const neededMs = measuredMs === null ? deadlines.stopMs + startMs : MARGIN * Math.ceil(measuredMs);
  return Math.min(Math.max(neededMs, LONG_HOLD_MS), longestHoldMs(route, explicit));
}

/** How many requests may wait for a deployment. */
export const holdRequestsFor = ({ holdRequests }: RouteContract, explicit: readonly string[] = []): number =>
  isLeftOut('route.hold_requests', holdRequests, explicit) ? LONG_HOLD_REQUESTS : holdRequests;

/** By default a rehearsal gets as long as the start that it stands for. */
export function withRehearsalTime(plan: Plan, explicit: readonly string[] = []): Plan {
  const { rehearsal, deadlines } = plan;
  if (rehearsal === null || !isLeftOut('rehearsal.timeout_ms', rehearsal.timeoutMs, explicit)) return plan;
  return { ...plan, rehearsal: { ...rehearsal, timeoutMs: Math.max(rehearsal.timeoutMs, deadlines.readyMs) } };
}
