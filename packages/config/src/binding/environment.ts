import { slotsOf } from '../document/slots.ts';
import type { Binding } from './schema.ts';

/** A value of `[environment]`. */
export type BoundVariable = Binding['environment'][string];

export const isAlwaysGiven = (value: BoundVariable): boolean =>
  typeof value === 'object' && 'always' in value && value.always === true;

/** The names of the variables that a program gets: those that its recipe requests, `always`, or that name a link. */
export function givenVariables(required: readonly string[], { environment, link = {} }: Binding): readonly string[] {
  const isOfLink = (slot: string): boolean => Object.hasOwn(link, /^dependency-\w+:(.+)/.exec(slot)?.[1] ?? '');
  const given = Object.entries(environment).filter(
    ([, one]) => isAlwaysGiven(one) || slotsOfVariable(one).some(isOfLink),
  );
  return [...new Set([...required, ...given.map(([name]) => name)])];
}

/** `{ text = "…" }` has no placeholders, even if it contains braces. */
export const slotsOfVariable = (value: BoundVariable): readonly string[] =>
  typeof value === 'string' || 'slot' in value ? slotsOf(value) : [];
