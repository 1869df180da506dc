import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';

const REMEDIES = {
  guard_production: 'Delete the line. Every staging guards its production by default.',
  promotes_to: 'Delete the line. To order stagings, run idunn ladder add NAME --promotes-to UPPER.',
} as const;

/** Refuses a ladder's keys outside a staging's own binding. Nothing reads them there, so they would guard nothing. */
export function checkStaging(document: Document): readonly ConfigFault[] {
  const { value } = document;
  if (value['staging_of'] !== undefined && value['part_of'] === undefined) return [];
  return Object.entries(REMEDIES)
    .filter(([key]) => Object.hasOwn(value, key))
    .map(([key, remedy]) => {
      const message = `${key}: it belongs in the binding of a staging, and not of production or of a part`;
      return { ...faultAt(document, [key], 'invalid-value', message), remedy };
    });
}
