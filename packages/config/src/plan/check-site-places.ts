import { posix } from 'node:path';
import { type Evidence, seen } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName } from '../document/path.ts';
import { type Fleet, ownDirectories } from '../fleet/fleet.ts';
import type { HostFacts, Lineage } from './host-facts.ts';
import { overlap, problem } from './lineages.ts';
import { defaultPlaces, directoryOf, type OwnPlace, pairsOf } from './site-places.ts';

function lineageOf(place: OwnPlace, { directories }: HostFacts): Evidence<Lineage> | undefined {
  const directory = directories[directoryOf(place)];
  if (place.kind !== 'link' || directory?.kind !== 'seen') return directory;
  return seen([`${directory.value[0]}/${posix.basename(place.path)}`, ...directory.value]);
}

/** Idunn deletes inside a release root and renames over the link, so nothing else may be stored in either. */
export function checkSitePlaces(fleet: Fleet, { binding, document }: BindingDocument, host: HostFacts): ConfigFault[] {
  return pairsOf(fleet, binding).flatMap(({ place, against }): ConfigFault[] => {
    const isSite = place.kind !== 'other';
    const name = `${fieldName(place.field)} ${place.path}`;
    const lineage = lineageOf(place, host);
    if (lineage?.kind !== 'seen') {
      const message = `${name} ${problem(lineage, 'cannot be looked at')}`;
      return isSite ? [faultAt(document, place.field, 'host-directory-unreadable', message)] : [];
    }

    const faults = against.flatMap(({ place: otherPlace, other }) => {
      const relation = overlap(lineage.value, lineageOf(otherPlace, host));
      const whose = other === null ? '' : ` of service "${other.binding.target}"`;
      const message = `${name} ${relation} ${fieldName(otherPlace.field)} ${otherPlace.path}${whose}`;
      const related = (other?.document ?? document).place(otherPlace.field);
      return relation === null ? [] : faultAt(document, place.field, 'site-places-overlap', message, related);
    });

    if (!isSite || Object.values(defaultPlaces(fleet, binding)).includes(place.path)) return faults;
    for (const [store, path] of ownDirectories(fleet)) {
      const relation = overlap(lineage.value, host.directories[path]);
      if (relation === null || (store === 'fleet' && relation === 'is inside')) continue;
      const message = `${name} ${relation} Idunn's own ${store} directory ${path}`;
      faults.push(faultAt(document, place.field, 'site-places-overlap', message));
    }
    return faults;
  });
}
