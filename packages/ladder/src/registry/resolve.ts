import { isOf } from '../ladder/generation-name.ts';
import { basesOf, identitiesOf } from '../ladder/identity.ts';
import type { Slot } from '../ladder/model.ts';
import { readingsOf, type TargetRef } from './reference.ts';

/** The slot that a reference means. `unknown` is a separate result, from which nothing is concluded. */
export type Resolution = { readonly kind: 'slot'; readonly slot: Slot } | { readonly kind: 'unknown' };

/**
 * Finds the slot by any of its identities, including its generations, for any kind of reference. In doubt it picks the
 * guarded slot: that matches any reading of the text, and wins over every unguarded one.
 */
export function resolve(slots: readonly Slot[], ref: TargetRef): Resolution {
  const { own, any } = readingsOf(ref);
  const guarded = slots.find((slot) => slot.guarded && any.some((text) => refersTo(slot, text)));
  const slot = guarded ?? slots.find((one) => own !== null && refersTo(one, own));
  return slot === undefined ? { kind: 'unknown' } : { kind: 'slot', slot };
}

const refersTo = (slot: Slot, text: string): boolean =>
  identitiesOf(slot).some((identity) => identity.text === text) || basesOf(slot).some((base) => isOf(base, text));
