import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { checkSitePlaces } from '../plan/check-site-places.ts';
import { type HostFacts, whyExchangeable } from '../plan/host-facts.ts';
import { rootPlaces } from '../plan/site-places.ts';
import { rootFolders } from './folders.ts';

const TRUSTED = 'Name a directory that only root or Idunn’s user can write to, such as one below /srv.';

/** Checks the places of `[roots]` and of a site against all others, then who owns the roots, and their disks. */
export function checkRoots(fleet: Fleet, bound: BindingDocument, host: HostFacts): ConfigFault[] {
  const { binding, document } = bound;
  const untrusted = rootPlaces(fleet, binding).flatMap(({ field, path }): ConfigFault[] => {
    const why = whyExchangeable(path, host);
    return why === null ? [] : [{ ...faultAt(document, field, 'invalid-value', `${path} ${why}`), remedy: TRUSTED }];
  });
  const faults = [...checkSitePlaces(fleet, bound, host), ...untrusted];
  const { cache = '', output = '' } = rootFolders(fleet.id, binding);
  const [one, other] = [cache, output].map((path) => host.directories[path]);
  if (one?.kind !== 'seen' || other?.kind !== 'seen') return faults;
  if (one.value[0]?.split(':')[0] === other.value[0]?.split(':')[0]) return faults;
  const message = 'roots.output: it must be on the disk of roots.cache, because builds move files between them';
  return [...faults, faultAt(document, ['roots', 'output'], 'invalid-value', message)];
}
