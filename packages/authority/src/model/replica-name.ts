/*
 * The first replica of a target has the target's records. Each further one has records of its own under `TARGET~N`,
 * a name that no binding can have. Drivers and people see only the target's name.
 */

export const replicaName = (target: string, replica: number): string =>
  replica === 1 ? target : `${target}~${replica}`;

export const isFurther = (name: string): boolean => name.includes('~');

export const targetOf = (name: string): string => (isFurther(name) ? name.slice(0, name.indexOf('~')) : name);

export const replicaIn = (name: string): number => (isFurther(name) ? Number(name.slice(name.indexOf('~') + 1)) : 1);

/** The numbers from 2 to `highest`. */
export const furtherUpTo = (highest: number): readonly number[] =>
  Array.from({ length: highest - 1 }, (_, index) => index + 2);

/**
 * The id of the one transaction that a command may begin on a replica. It is deterministic, so a crash cannot duplicate
 * it (I6). A command that `pauses` a replica begins two: one that removes it, and one that brings it back.
 */
export const orderId = (transaction: string, replica: number, pauses = false): string =>
  `${transaction}-${pauses ? 'p' : 'r'}${replica}`;
