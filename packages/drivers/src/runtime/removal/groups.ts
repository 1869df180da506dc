import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { members, ownGroup, parseHierarchies, removeGroup } from '@idunn/system';

/** Removes the fleet's control groups from every place where a daemon makes them. */
export function removeFleetGroups(fleet: string, delegated: string | null): void {
  for (const hierarchy of parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'))) {
    for (const base of new Set([delegated ?? '/', '/', ownGroup(hierarchy) ?? '/'])) {
      removeUnshared(join(hierarchy.mount, base, `idunn-${fleet}`));
    }
  }
}

/** Removes a group unless it has processes or belongs to another user. Two fleets with the same id share one group. */
export function removeUnshared(directory: string): void {
  try {
    if (members(directory).length === 0) removeGroup(directory);
  } catch (error) {
    if (!isErrno(error, 'EACCES', 'EPERM', 'EROFS')) throw error;
  }
}
