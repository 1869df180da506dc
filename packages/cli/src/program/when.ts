const UNIT_MS = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
const SPAN = /^(\d{1,5})([smhd])$/;

/** Whether the text is a valid time: `7d`, `12h` or `30m` from now, or ISO 8601 such as 2027-01-31. */
export const isMoment = (text: string): boolean =>
  SPAN.test(text) || (/^\d{4}-\d{2}-\d{2}/.test(text) && !Number.isNaN(Date.parse(text)));

/** The milliseconds of a duration such as `30m`, or `null` for any other text. */
export const spanMs = (text: string): number | null => (SPAN.test(text) ? instantMs(text, 0) : null);

/** Converts such a text to wall-clock milliseconds. The text must already be validated. */
export function instantMs(text: string, nowMs: number): number {
  const [, count, unit] = SPAN.exec(text) ?? [];
  return unit === undefined ? Date.parse(text) : nowMs + Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
}

/** Like `instantMs`, but a duration counts back from now. */
export const pastInstantMs = (text: string, nowMs: number): number =>
  SPAN.test(text) ? nowMs - instantMs(text, 0) : Date.parse(text);
