// What is known of a size. One that was too large to count has a lower bound, and may have an upper one.
import type { CountedSize } from '@idunn/authority';

export const leastOf = ({ count, bounds }: CountedSize): number => bounds?.least ?? count;

export const mostOf = ({ count, estimate, bounds }: CountedSize): number =>
  bounds?.most ?? (estimate === undefined ? count : Infinity);

/** An estimate without bounds is only for the report. */
export const likelyOf = ({ count, estimate = count, bounds }: CountedSize): number => (bounds ? estimate : count);
