export { Copy, Digest } from './copy.tsx';
export { clockText, dateTimeText, dayText } from './dates.ts';
export { HEALTH_WORDS, Health, ServiceHealth, Shape } from './health.tsx';
export { Advice, Prose, Refusal } from './refusal.tsx';
export { Ago, Duration, durationText } from './time.tsx';

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
