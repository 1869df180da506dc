// Detects a repeated command whose operation id was first given to another member of the region.

import { type Refusal, refusal } from '@idunn/kernel';
import { type GivenOperation, OPERATIONS_KEPT } from '../model/operations.ts';

type Given = readonly GivenOperation[];

const has = (given: Given, { id, member }: GivenOperation): boolean =>
  given.some((one) => one.id === id && one.member === member);

/**
 * Recovers the operation id that the user typed. A command for several services sends each other member its part as
 * `ID:MEMBER`, and later parts as `ID:MEMBER:idunn-N`. The `idunn-` keeps that number distinct from the user's id.
 */
function typedId({ id, member }: GivenOperation): string {
  const first = id.replace(/:idunn-\d+$/, '');
  return first.endsWith(`:${member}`) ? first.slice(0, -member.length - 1) : first;
}

/**
 * Refuses a repeated command for which this member has no receipt (I12). If this member was given the command before,
 * the result is `null`, and its engine answers the repeat.
 */
export function whyRepeated(service: string, given: Given, asked: GivenOperation): Refusal | null {
  const first = has(given, asked) ? undefined : given.find((one) => typedId(one) === typedId(asked));
  if (first === undefined) return null;
  const reason = `${typedId(first)} was given to ${first.member} before, and may have run there.`;
  const remedy =
    `Run idunn history ${service} --machine ${first.member} to see what happened. ` +
    'To run the command again, leave --operation-id out.';
  return refusal('operation-unknown', reason, { remedy });
}

/** Adds the operations that `shared` lacks. If it lacks none, `shared` itself is returned. */
export function withOperations(shared: Given, more: Given): Given {
  const added = more.filter((one) => !has(shared, one));
  return added.length === 0 ? shared : [...shared, ...added].slice(-OPERATIONS_KEPT);
}
