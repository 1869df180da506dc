import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Feature } from './features.ts';
import type { TargetPlace } from './places.ts';
import { REFUSED } from './table.ts';

/** A combination that the table refuses. */
export interface RefusedCell {
  readonly feature: Feature;
  readonly place: TargetPlace;
  /** What to do instead, as a sentence. */
  readonly wayOut: string;
}

/** The cell of the first place that refuses the feature; `null` if all of them accept it. */
export function refusedCell(feature: Feature, places: readonly TargetPlace[]): RefusedCell | null {
  for (const place of places) {
    const wayOut = REFUSED[place][feature];
    if (wayOut !== undefined) return { feature, place, wayOut };
  }
  return null;
}

/** The fault for a refused cell, with its way out as the remedy; none for `null`. */
export const cellFaults = (cell: RefusedCell | null, ...fault: Parameters<typeof faultAt>): ConfigFault[] =>
  cell === null ? [] : [{ ...faultAt(...fault), remedy: cell.wayOut }];
