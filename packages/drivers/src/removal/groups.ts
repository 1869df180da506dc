import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownGroup, parseHierarchies, removeGroup } from '../process/control-group.ts';

/** Removes the fleet's control groups from every place where a daemon makes them. One that holds a process stays. */
export function removeFleetGroups(fleet: string, delegated: string | null): void {
  for (const hierarchy of parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'))) {
    for (const base of new Set([delegated ?? '/', '/', ownGroup(hierarchy) ?? '/'])) {
      removeGroup(join(hierarchy.mount, base, `idunn-${fleet}`));
    }
  }
}
