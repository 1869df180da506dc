import type { Plan } from '@idunn/config';

/**
 * The contract of each revision, starting at 1, with one letter per operation. `null` means no contract. The simulated
 * checker gives no verdict on a `?`.
 */
const OPERATIONS = ['a', 'a', 'ab', 'b', null, 'a?', 'c'] as const;

export const operationsAt = (revision: number): string | null => OPERATIONS[revision - 1] ?? null;
export const revisionOf = (ref: string): number => Number(/\/(\d+)/.exec(ref)?.[1]);

export const keeps = (old: string, next: string): boolean => old.split('').every((one) => next.includes(one));

/** The contracts of a ref. The simulator has no contract files, so `path` itself lists the operations. */
export function contractsAt(ref: string): Pick<Plan, 'contracts'> {
  const path = operationsAt(revisionOf(ref));
  return path === null ? {} : { contracts: [{ id: 'api', kind: 'letters', artifact: 'app', path }] };
}
