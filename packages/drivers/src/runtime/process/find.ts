import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { type Hierarchy, identify, members, populated, type Standpoint, vital } from '@idunn/system';
import { isDirectory } from '@idunn/system/files';
import { readStat } from '@idunn/system/linux/proc';
import type { RecalledStart } from '../supervisor/port.ts';
import { carriersOf } from './carriers.ts';
import type { ProcessFiles } from './process-files.ts';
import { readProcess, readTicket, type Ticket } from './ticket.ts';

export interface Search {
  readonly activation: string;
  readonly files: ProcessFiles;
  readonly from: Standpoint;
  readonly unified: Hierarchy | null;
  /** The path that this activation's control group would have; `null` without control groups. */
  readonly expectedGroup: string | null;
}

/** The started process, and whether it or only its descendants still run. */
export interface FoundProcess {
  readonly identity: ProcessIdentity;
  /** `ended`: the started process is gone, but its tree is not. */
  readonly main: 'alive' | 'ended';
}

/**
 * Finds an activation's process by recorded identity, control group or environment. `absent` proves that none of its
 * processes is left. Anything unproven is unknown (I10).
 */
export async function findProcess(search: Search): Promise<Evidence<FoundProcess>> {
  const ticket = readTicket(search.files);
  if (ticket === null) return findWithoutTicket(search);
  if (ticket === 'damaged') return findByEnvironment(search, null, 'its ticket cannot be read');
  if (ticket.bootId !== search.from.bootId) return absent;

  const recorded = readProcess(search.files);
  if (recorded !== null && recorded !== 'damaged') {
    const alive = vital(recorded, search.from);
    if (alive.kind === 'unknown') return alive;
    if (alive.kind === 'seen') return seen({ identity: recorded, main: 'alive' });
  }

  if (ticket.controlGroup !== null)
    return findInGroup(search, ticket.controlGroup, recorded === 'damaged' ? null : recorded);
  return findByEnvironment(search, ticket, 'it had no control group, so a descendant may live');
}

/** The status of the recorded process only, without searching for descendants. */
export function statusOf(ticket: Ticket, files: ProcessFiles, from: Standpoint): RecalledStart['status'] {
  if (ticket.bootId !== from.bootId) return 'ended';
  const recorded = readProcess(files);
  if (recorded === null || recorded === 'damaged') return 'unknown';
  return ({ seen: 'running', absent: 'ended', unknown: 'unknown' } as const)[vital(recorded, from).kind];
}

/**
 * If the activation's directory exists without a ticket, nothing was ever spawned. A `gone` marker also proves absence.
 */
async function findWithoutTicket(search: Search): Promise<Evidence<FoundProcess>> {
  if (isDirectory(search.files.own) || existsSync(search.files.gone)) return absent;
  if (search.expectedGroup !== null) {
    const evidence = await findInGroup(search, search.expectedGroup, null);
    // Search the environments too, because an earlier daemon may have had its control groups elsewhere.
    return evidence.kind === 'absent'
      ? (oldestProcess(await carriersOf(search.activation, search.from)) ?? evidence)
      : evidence;
  }
  return findByEnvironment(search, null, `its directory ${search.files.own} is missing`);
}

async function findInGroup(
  search: Search,
  group: string,
  recorded: ProcessIdentity | null,
): Promise<Evidence<FoundProcess>> {
  if (search.unified === null) return unknown('the control group hierarchy is not mounted any more');
  const directory = join(search.unified.mount, group);
  const occupancy = populated(directory);
  if (occupancy.kind !== 'seen') return occupancy;
  if (recorded !== null) return seen({ identity: recorded, main: 'ended' });
  // The daemon died between spawning and recording. The oldest process is the one that it started.
  const identities = members(directory).flatMap((pid) => {
    const identity = identify(pid, group, search.from);
    return identity.kind === 'seen' ? [identity.value] : [];
  });
  return oldestProcess(identities) ?? unknown(`no process of ${group} can be identified`);
}

/**
 * Searching environments can find a process but cannot prove absence, because a program may overwrite its environment.
 */
async function findByEnvironment(
  search: Search,
  ticket: Ticket | null,
  because: string,
): Promise<Evidence<FoundProcess>> {
  const evidence = oldestProcess(await carriersOf(search.activation, search.from));
  if (evidence !== null) return evidence;
  return ticket?.singleProcess === true ? absent : unknown(because);
}

function oldestProcess(identities: readonly ProcessIdentity[]): Evidence<FoundProcess> | null {
  const [first] = identities.toSorted((a, b) => {
    const byStart = BigInt(a.startTime) - BigInt(b.startTime);
    // Within one clock tick a parent still comes before its child.
    return byStart === 0n ? Number(isParent(b.pid, a.pid)) - Number(isParent(a.pid, b.pid)) : Number(byStart);
  });
  return first === undefined ? null : seen({ identity: first, main: 'alive' });
}

function isParent(parent: number, child: number): boolean {
  const stat = readStat(child);
  return stat.kind === 'seen' && stat.value.parent === parent;
}
