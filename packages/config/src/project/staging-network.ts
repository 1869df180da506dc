// A staging has production's code and most of its variables, so with a network it could reach real customers (D5).
import { consentTo } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';

/** Whether this is a staging to which the operator has given no way out. The grant of an outside server is one. */
export const isClosedStaging = ({ staging_of, accept, compose }: Binding): boolean =>
  staging_of !== undefined &&
  !accept?.includes(consentTo('network')) &&
  !compose?.grants.some((grant) => grant.startsWith('outside:'));
