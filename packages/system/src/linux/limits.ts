import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ResourceLimits } from '@idunn/config';
import { isExecutable, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isDirectory } from '../files.ts';
import { delegateController, type Hierarchy, makeGroup, removeGroup, setGroup } from './control-group.ts';

/** How an activation's limits are enforced: the groups to start in, and an argv prefix. */
export interface LimitPlan {
  readonly groups: readonly { readonly hierarchy: Hierarchy; readonly path: string }[];
  /** `prlimit …`, which execs and so keeps the pid. Empty if not needed. */
  readonly wrapper: readonly string[];
}

/** The means of enforcing limits on this machine. */
export interface LimitDeps {
  readonly hierarchies: readonly Hierarchy[];
  /** The activation's group in the unified hierarchy; `null` if there is none. */
  readonly group: { readonly hierarchy: Hierarchy; readonly path: string } | null;
  /** Name of the version 1 groups, `idunn-FLEET/ACTIVATION`. */
  readonly name: string;
  /** Absolute path of `prlimit`; `null` if it is not installed. */
  readonly prlimit: string | null;
}

/** The limits for a process tree. An absent field means no limit. */
export interface TreeLimits extends Partial<Pick<ResourceLimits, 'memoryBytes' | 'processes' | 'openFiles'>> {
  /** Thousandths of one core. */
  readonly cpuMillis?: number | null;
}

/** `unit` converts our value to the file's unit. CPU quotas are microseconds per period of 100 ms. */
const CONTROLLED = [
  { limit: 'memoryBytes', controller: 'memory', unified: 'memory.max', legacy: 'memory.limit_in_bytes', unit: 1 },
  { limit: 'processes', controller: 'pids', unified: 'pids.max', legacy: 'pids.max', unit: 1 },
  { limit: 'cpuMillis', controller: 'cpu', unified: 'cpu.max', legacy: 'cpu.cfs_quota_us', unit: 100 },
] as const;

/** The version 1 controllers that an activation may have a group in. */
const LEGACY = CONTROLLED.map((controlled) => controlled.controller as string);

/** Sets up the limits before the start. A limit that cannot be enforced is refused by name, never ignored. */
export function holdLimits(limits: TreeLimits, deps: LimitDeps): Outcome<LimitPlan> {
  const groups: { hierarchy: Hierarchy; path: string }[] = [];
  for (const { limit, controller, unified, legacy, unit } of CONTROLLED) {
    const asked = limits[limit] ?? null;
    if (asked === null) continue;
    const value = asked * unit;
    if (deps.group !== null && delegateController(deps.group.hierarchy, deps.group.path, controller)) {
      setGroup(deps.group.hierarchy, deps.group.path, unified, value);
      if (controller === 'memory') limitSwap(deps.group.hierarchy, deps.group.path, 'memory.swap.max', value);
      continue;
    }
    const hierarchy = deps.hierarchies.find((candidate) => candidate.name === controller);
    const path = hierarchy && makeLegacyGroup(hierarchy, deps.name, legacy, value);
    if (hierarchy === undefined || path === undefined) return notEnforceable(limit);
    // Version 1 limits the sum of memory and swap.
    if (controller === 'memory') limitSwap(hierarchy, path, 'memory.memsw.limit_in_bytes', 2 * value);
    groups.push({ hierarchy, path });
  }
  const wrapper = openFilesWords(limits, deps.prlimit);
  return wrapper.ok ? ok({ groups, wrapper: wrapper.value }) : wrapper;
}

/**
 * A group at its memory limit swaps, so a leak would fill the machine's swap. As by Docker's default, the group gets as
 * much swap as memory. A kernel that does not count swap lacks the file.
 */
function limitSwap(hierarchy: Hierarchy, path: string, file: string, bytes: number): void {
  if (existsSync(join(hierarchy.mount, path, file))) setGroup(hierarchy, path, file, bytes);
}

/** The argv prefix that limits open files; empty without that limit. */
export function openFilesWords({ openFiles = null }: TreeLimits, prlimit: string | null): Outcome<readonly string[]> {
  if (openFiles === null) return ok([]);
  return prlimit === null ? notEnforceable('openFiles') : ok([prlimit, `--nofile=${openFiles}:${openFiles}`, '--']);
}

function makeLegacyGroup(hierarchy: Hierarchy, name: string, file: string, value: number): string | undefined {
  try {
    makeGroup(hierarchy, name);
    setGroup(hierarchy, name, file, value);
    return `/${name}`;
  } catch {
    return undefined;
  }
}

/** The version 1 groups that `holdLimits` made. */
export const legacyGroups = (hierarchies: readonly Hierarchy[], name: string): LimitPlan['groups'] =>
  hierarchies
    .filter((hierarchy) => LEGACY.includes(hierarchy.name) && isDirectory(join(hierarchy.mount, name)))
    .map((hierarchy) => ({ hierarchy, path: `/${name}` }));

/** Removes what `holdLimits` made outside the unified hierarchy. */
export function dropLimits(deps: Pick<LimitDeps, 'hierarchies' | 'name'>): void {
  for (const hierarchy of deps.hierarchies) {
    if (LEGACY.includes(hierarchy.name)) removeGroup(join(hierarchy.mount, deps.name));
  }
}

/** The first `prlimit` that may be run. */
export function findPrlimit(): string | null {
  return ['/usr/bin/prlimit', '/bin/prlimit'].find(isExecutable) ?? null;
}

const notEnforceable = (limit: string): Outcome<never> =>
  refused(refusal('limit-not-enforceable', `The limit ${limit} cannot be enforced on this machine.`));
