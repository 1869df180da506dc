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
  const own = ownGroup(hierarchy) ?? '/';
  if (basename(own) === SUBGROUP) return dirname(own);
  // The same check as sd_booted(3).
  const scope = existsSync('/run/systemd/system') ? await scopeOf(fleet, hierarchy, timers).catch(() => null) : null;
  return scope ?? standBelow(hierarchy, own);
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
function standBelow(hierarchy: Hierarchy, own: string): string | null {
  if (own === '/' || own.endsWith('.service')) return null;
  const below = join(own, SUBGROUP);
  const ours = [process.pid, process.ppid];
  try {
    const standing = standingIn(join(hierarchy.mount, own));
    if (standing.some((pid) => !ours.includes(pid))) return null;
    makeGroup(hierarchy, below);
    for (const pid of standing) enter(hierarchy, below, pid);
    return own;
  } catch {
    return null;
  }
}

/** Finds or creates the fleet's scope. The scope exists while this daemon or any program in it runs. */
async function scopeOf(fleet: string, hierarchy: Hierarchy, timers: Timers): Promise<string | null> {
  const unit = `idunn-${fleet}.scope`;
  const manager = process.geteuid?.() === 0 ? '--system' : '--user';
  const words = [manager, 'show', '--property=ControlGroup', '--value', unit];
  const stdout = await outputOf('systemctl', words, { limitMs: ANSWER_MS });
  const standing = stdout.trim();
  // At shutdown the daemon must stop first, or it would restart what systemd stops. Disks and network stop last.
  const order = [`Before=idunn-${fleet}.service`, 'After=basic.target network.target'];
  const properties = ['Delegate=yes', `Description=Idunn, the services of ${fleet}`, ...order];
  const set = properties.map((property) => `--property=${property}`);
  const scope = [manager, '--scope', '--quiet', '--collect', `--unit=${unit}`, ...set, 'cat'];
  const [program, args] = standing === '' ? ['systemd-run', scope] : ['cat', []];
  // This placeholder process exits when the daemon's death closes its input.
  const keeper = spawn(program, args, { cwd: '/', detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
  const withdraw = timers.after(ANSWER_MS, () => keeper.kill('SIGKILL'));
  keeper.stdin.on('error', () => undefined);
  keeper.stdin.write('\n');
  // An echo proves that `cat` is running inside the scope.
  const inside = await Promise.race([
    once(keeper.stdout, 'data').then(() => true),
    once(keeper, 'close').then(() => false),
  ]);
  withdraw();
  if (!inside) return null;
  const group = standing === '' ? ownGroup(hierarchy, readFileSync(`/proc/${keeper.pid}/cgroup`, 'utf8')) : standing;
  if (group === null) return null;
  makeGroup(hierarchy, join(group, KEEPER));
  enter(hierarchy, join(group, KEEPER), keeper.pid);
  keeper.unref();
  for (const stream of [keeper.stdin, keeper.stdout]) if (stream instanceof Socket) stream.unref();
  return group;
}
