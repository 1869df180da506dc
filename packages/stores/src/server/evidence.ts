import { catalogue, type Refusal } from '@idunn/kernel';

/**
 * Turns a refusal into unknown evidence. Evidence has no field for a remedy, so the text carries any that differs from
 * the catalogue's.
 */
export const unknownAfter = ({
  code,
  reason,
  remedy,
}: Refusal): { readonly kind: 'unknown'; readonly because: string } => ({
  kind: 'unknown',
  because: (remedy === catalogue[code].remedy ? reason : `${reason} ${remedy}`).replace(/\.$/, ''),
});
