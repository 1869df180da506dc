import { z } from 'zod';

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
const SPAN = /^(\d{1,9})(ms|s|m|h|d)$/;

/** Converts a text such as `500ms` or `7d` to milliseconds. Returns `NaN` for any other text. */
function spanMs(text: string): number {
  const [, count, unit] = SPAN.exec(text) ?? [];
  return Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
}

/** A length of time with its unit, read as milliseconds. */
export function span(least: string, most: string): z.ZodType<number, string> {
  const rule = `a time with its unit (ms, s, m, h or d), from "${least}" to "${most}"`;
  return z
    .string(rule)
    .refine((text) => spanMs(text) >= spanMs(least) && spanMs(text) <= spanMs(most), rule)
    .transform(spanMs);
}
