import { catalogue, type Refusal } from '@idunn/kernel';

/** Evidence has no remedy of its own, so the text carries one that says more than the catalogue's. */
export const unknownAfter = ({
  code,
  reason,
  remedy,
}: Refusal): { readonly kind: 'unknown'; readonly because: string } => ({
  kind: 'unknown',
  because: (remedy === catalogue[code].remedy ? reason : `${reason} ${remedy}`).replace(/\.$/, ''),
});
