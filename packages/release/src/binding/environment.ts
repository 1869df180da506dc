import { slotsOf } from '../configuration/slots.ts';
import type { Binding } from './schema.ts';

/** A value of `[environment]`. */
export type BoundVariable = Binding['environment'][string];

export const isAlwaysGiven = (value: BoundVariable): boolean =>
  typeof value === 'object' && 'always' in value && value.always === true;

/** The names of the variables that a program gets: those that its recipe requests, and those marked `always`. */
export const givenVariables = (required: readonly string[], environment: Binding['environment']): readonly string[] => [
  ...new Set([...required, ...Object.entries(environment).flatMap(([name, one]) => (isAlwaysGiven(one) ? name : []))]),
];

/** `{ text = "…" }` has no slots, even if it contains braces. */
export const slotsOfVariable = (value: BoundVariable): readonly string[] =>
  typeof value === 'string' || 'slot' in value ? slotsOf(value) : [];
