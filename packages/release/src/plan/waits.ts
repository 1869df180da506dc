import type { BindingDocument } from '../binding/parse.ts';
import type { Plan, RouteContract } from '../model/plan.ts';

/** The longest that a request waits for a deployment, unless the binding sets `route.hold_ms`. */
export const LONG_HOLD_MS = 120_000;

/**
 * What a plan holds where the binding leaves the setting out. Idunn waits longer than these values, which stay in the
 * plan because its digest covers them.
 */
const DEFAULTS = { 'route.hold_ms': [2_000, 15_000], 'rehearsal.timeout_ms': [30_000] };

export type WaitSetting = keyof typeof DEFAULTS;

/** The settings that the binding sets to a default's value, which the plan cannot tell from leaving them out. */
export function explicitWaits({ document }: BindingDocument): readonly WaitSetting[] {
  return (Object.keys(DEFAULTS) as WaitSetting[]).filter((setting) => {
    const [table = '', key = ''] = setting.split('.');
    const value = (document.value[table] as Readonly<Record<string, unknown>> | undefined)?.[key];
    return DEFAULTS[setting].includes(Number(value));
  });
}

const isLeftOut = (setting: WaitSetting, ms: number, explicit: readonly string[]): boolean =>
  DEFAULTS[setting].includes(ms) && !explicit.includes(setting);

/** How long a request may wait for a deployment. */
export const longestHoldMs = ({ holdMs }: RouteContract, explicit: readonly string[] = []): number =>
  isLeftOut('route.hold_ms', holdMs, explicit) ? LONG_HOLD_MS : holdMs;

/** By default a rehearsal gets as long as the start that it stands for. */
export function withRehearsalTime(plan: Plan, explicit: readonly string[] = []): Plan {
  const { rehearsal, deadlines } = plan;
  if (rehearsal === null || !isLeftOut('rehearsal.timeout_ms', rehearsal.timeoutMs, explicit)) return plan;
  return { ...plan, rehearsal: { ...rehearsal, timeoutMs: Math.max(rehearsal.timeoutMs, deadlines.readyMs) } };
}
