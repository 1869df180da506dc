// Finds the members of a process tree, and kills stray processes.
import { join } from 'node:path';
import { pause, type Timers } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { type Hierarchy, identify, members, type Standpoint, signal, vital } from '@idunn/system';
import { processIds, readStat } from '@idunn/system/linux/proc';

/** The result of killing stray processes. */
export interface OthersEnded {
  /** The processes that were seen to be gone after the signal. */
  readonly ended: readonly ProcessIdentity[];
  /** The processes that still run, or whose status is unknown. */
  readonly left: readonly ProcessIdentity[];
}

/** The polling interval while killed processes exit. */
const LOOK_MS = 2;

/** Kills exactly these processes, waits up to `killMs`, and reports which are gone. */
export async function endAll(
  identities: readonly ProcessIdentity[],
  { from, timers, killMs }: { readonly from: Standpoint; readonly timers: Timers; readonly killMs: number },
): Promise<OthersEnded> {
  const living = identities.filter((identity) => vital(identity, from).kind !== 'absent');
  if (living.length === 0) return { ended: [], left: [] };
  for (const identity of living) signal(identity, 'SIGKILL', from);
  const remaining = (): readonly ProcessIdentity[] =>
    living.filter((identity) => vital(identity, from).kind !== 'absent');
  for (let waitedMs = 0; waitedMs < killMs && remaining().length > 0; waitedMs += LOOK_MS) {
    await pause(timers, LOOK_MS);
  }
  const left = remaining();
  return { ended: living.filter((identity) => !left.includes(identity)), left };
}

/**
 * Returns a test of whether a pid belongs to the process tree of `identity`. The test uses the control group, or the
 * chain of parents if there is no group.
 */
export function insideTree(identity: ProcessIdentity, unified: Hierarchy | null): (pid: number) => boolean {
  if (identity.controlGroup === null || unified === null) return (pid) => descendsFrom(pid, identity.pid);
  const memberPids = new Set(members(join(unified.mount, identity.controlGroup)));
  return (pid) => memberPids.has(pid);
}

/** The descendants of a process; none once it has exited. */
export function descendants(identity: ProcessIdentity, from: Standpoint): readonly ProcessIdentity[] {
  const { pid: ancestor } = identity;
  const descendantPids = processIds().filter((pid) => pid !== ancestor && descendsFrom(pid, ancestor));
  // If the ancestor has exited meanwhile, its pid may belong to another process.
  if (vital(identity, from).kind !== 'seen') return [];
  return descendantPids.flatMap((pid) => {
    const descendant = identify(pid, null, from);
    return descendant.kind === 'seen' ? [descendant.value] : [];
  });
}

/** Whether `pid` is `ancestor` or one of its descendants. */
export function descendsFrom(pid: number, ancestor: number): boolean {
  for (let current = pid; current > 1;) {
    if (current === ancestor) return true;
    const stat = readStat(current);
    if (stat.kind !== 'seen') return false;
    current = stat.value.parent;
  }
  return false;
}
