import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import type { Timers } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import { enter, type Hierarchy, makeGroup, ownGroup, parseHierarchies, standingIn } from '@idunn/system';

/** The daemon's own group below the delegated one. It matches `DelegateSubgroup=` in the unit. */
const SUBGROUP = 'idunn-daemon';
/**
 * The group of the process that keeps a scope alive. A cgroup that enables controllers for its children cannot hold
 * processes itself.
 */
const KEEPER = 'keeper';
/** The group of the router and the attendant within a scope. */
const HELPERS = 'helpers';
/** How long systemd may take to answer, in milliseconds. */
const ANSWER_MS = 5_000;

/**
 * The control group delegated to a fleet, with controllers for limits, or `null`. Under systemd it is the fleet's own
 * scope. Otherwise it is the daemon's initial group; the daemon moves to a child, because a group that enables
 * controllers cannot hold processes.
 */
export async function delegatedGroup(fleet: string, timers: Timers): Promise<string | null> {
  const hierarchy = unifiedHierarchy();
  if (hierarchy === undefined) return null;
  const currentGroup = ownGroup(hierarchy) ?? '/';
  if (basename(currentGroup) === SUBGROUP) return dirname(currentGroup);
  // The same check as sd_booted(3).
  const scope = existsSync('/run/systemd/system')
    ? await ensureScope(fleet, hierarchy, timers).catch(() => null)
    : null;
  return scope ?? moveIntoSubgroup(hierarchy, currentGroup);
}

const unifiedHierarchy = (): Hierarchy | undefined =>
  parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8')).find(({ name }) => name === 'unified');

/**
 * Moves a helper out of the daemon's unit into the fleet's scope, where there is one. Left behind in a stopped unit, it
 * would get no SIGTERM at shutdown.
 */
export function moveToScope(delegated: string | null, pid: number): void {
  try {
    for (const { hierarchy, path } of helperGroups(delegated)) enter(hierarchy, path, pid);
  } catch {
    // Ignore the failure, because the helper also works in its current group.
  }
}

/** The group of the helpers in the fleet's scope; none where there is no scope, or the group cannot be made. */
export function helperGroups(delegated: string | null): readonly { hierarchy: Hierarchy; path: string }[] {
  if (delegated?.endsWith('.scope') !== true) return [];
  const hierarchy = unifiedHierarchy();
  if (hierarchy === undefined) return [];
  try {
    makeGroup(hierarchy, join(delegated, HELPERS));
    return [{ hierarchy, path: join(delegated, HELPERS) }];
  } catch {
    return [];
  }
}

/**
 * Moves this process and its parent into a child group. Returns `null` and moves nothing if that fails or other
 * processes share the group. It skips a systemd service, where systemd could then not start another daemon.
 */
function moveIntoSubgroup(hierarchy: Hierarchy, currentGroup: string): string | null {
  if (currentGroup === '/' || currentGroup.endsWith('.service')) return null;
  const subgroup = join(currentGroup, SUBGROUP);
  const ownPids = [process.pid, process.ppid];
  try {
    const memberPids = standingIn(join(hierarchy.mount, currentGroup));
    if (memberPids.some((pid) => !ownPids.includes(pid))) return null;
    makeGroup(hierarchy, subgroup);
    for (const pid of memberPids) enter(hierarchy, subgroup, pid);
    return currentGroup;
  } catch {
    return null;
  }
}

/** Finds or creates the fleet's scope. The scope exists while this daemon or any program in it runs. */
async function ensureScope(fleet: string, hierarchy: Hierarchy, timers: Timers): Promise<string | null> {
  const unit = `idunn-${fleet}.scope`;
  const manager = process.geteuid?.() === 0 ? '--system' : '--user';
  const words = [manager, 'show', '--property=ControlGroup', '--value', unit];
  const stdout = await outputOf('systemctl', words, { limitMs: ANSWER_MS });
  const existingGroup = stdout.trim();

  // At shutdown the daemon must stop first, or it would restart what systemd stops. Disks and network stop last.
  const order = [`Before=idunn-${fleet}.service`, 'After=basic.target network.target'];
  const properties = ['Delegate=yes', `Description=Idunn, the services of ${fleet}`, ...order];
  const propertyOptions = properties.map((property) => `--property=${property}`);
  const scope = [manager, '--scope', '--quiet', '--collect', `--unit=${unit}`, ...propertyOptions, 'cat'];
  const [program, args] = existingGroup === '' ? ['systemd-run', scope] : ['cat', []];

  // This placeholder process exits when the daemon's death closes its input.
  const keeper = spawn(program, args, { cwd: '/', detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
  const cancelTimeout = timers.after(ANSWER_MS, () => keeper.kill('SIGKILL'));
  keeper.stdin.on('error', () => undefined);
  keeper.stdin.write('\n');
  // An echo proves that `cat` is running inside the scope.
  const isRunning = await Promise.race([
    once(keeper.stdout, 'data').then(() => true),
    once(keeper, 'close').then(() => false),
  ]);
  cancelTimeout();
  if (!isRunning) return null;

  const group =
    existingGroup === '' ? ownGroup(hierarchy, readFileSync(`/proc/${keeper.pid}/cgroup`, 'utf8')) : existingGroup;
  if (group === null) return null;
  makeGroup(hierarchy, join(group, KEEPER));
  enter(hierarchy, join(group, KEEPER), keeper.pid);
  keeper.unref();
  for (const stream of [keeper.stdin, keeper.stdout]) if (stream instanceof Socket) stream.unref();
  return group;
}
