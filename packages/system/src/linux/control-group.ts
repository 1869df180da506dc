// Creates, watches, kills and removes Linux control groups.

import { mkdirSync, readdirSync, readFileSync, rmdirSync, watch, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { absent, type Evidence, isErrno, messageOf, seen, type Timers, unknown } from '@idunn/kernel';

/** A mounted control group hierarchy. */
export interface Hierarchy {
  /** `unified`, or the name of a version 1 controller. */
  readonly name: string;
  readonly mount: string;
}

/** Parses /proc/self/mountinfo for the unified hierarchy and each version 1 controller. */
export function parseHierarchies(mountinfo: string): readonly Hierarchy[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [left = '', right = ''] = line.split(' - ');
    const mount = left.split(' ')[4];
    const [kind, , options = ''] = right.split(' ');
    if (mount === undefined) return [];
    if (kind === 'cgroup2') return [{ name: 'unified', mount }];
    return kind === 'cgroup' ? options.split(',').map((name) => ({ name, mount })) : [];
  });
}

/** This process's own group in a hierarchy, from /proc/self/cgroup; `null` when it has none. */
export function ownGroup(
  hierarchy: Hierarchy,
  text: string = readFileSync('/proc/self/cgroup', 'utf8'),
): string | null {
  for (const line of text.split('\n')) {
    const [, controllers = '', ...path] = line.split(':');
    const fits = hierarchy.name === 'unified' ? controllers === '' : controllers.split(',').includes(hierarchy.name);
    if (fits && path.length > 0) return path.join(':');
  }
  return null;
}

/**
 * Moves this process into `groups`, runs `act`, and moves back, so that its children start inside them. It is
 * synchronous, so nothing else can spawn meanwhile.
 */
export function bornInside<T>(groups: readonly { hierarchy: Hierarchy; path: string }[], act: () => T): T {
  const homes: { hierarchy: Hierarchy; path: string }[] = [];
  try {
    for (const group of groups) {
      homes.push({ hierarchy: group.hierarchy, path: ownGroup(group.hierarchy) ?? '/' });
      enter(group.hierarchy, group.path);
    }
    return act();
  } finally {
    for (const home of homes) goHome(home.hierarchy, home.path);
  }
}

function goHome(hierarchy: Hierarchy, path: string): void {
  try {
    enter(hierarchy, path);
  } catch {
    // The previous group was removed meanwhile. The root always exists.
    enter(hierarchy, '/');
  }
}

/** Moves a process into a group. Pid `0` means the calling process, in any pid namespace. */
export const enter = (hierarchy: Hierarchy, path: string, pid = 0): void =>
  writeFileSync(join(hierarchy.mount, path, 'cgroup.procs'), String(pid));

/**
 * Finds where a fleet can create groups, by trying the delegated group, the hierarchy's root, and this process's own
 * group. Returns `null` if none works; such a machine cannot prove `tree-empty`.
 */
export function findGroupRoom(
  hierarchies: readonly Hierarchy[],
  fleet: string,
  delegated: string | null = null,
): { hierarchy: Hierarchy; path: string } | null {
  const hierarchy = hierarchies.find((candidate) => candidate.name === 'unified');
  if (hierarchy === undefined) return null;
  const bases = new Set([...(delegated === null ? [] : [delegated]), '/', ownGroup(hierarchy) ?? '/']);
  for (const base of bases) {
    const path = join(base, `idunn-${fleet}`);
    const probe = join(path, `probe-${process.pid}`);
    try {
      mkdirSync(join(hierarchy.mount, probe), { recursive: true });
      bornInside([{ hierarchy, path: probe }], () => undefined);
      rmdirSync(join(hierarchy.mount, probe));
      return { hierarchy, path };
    } catch {
      // Read-only, not delegated, or limited: the next place is tried.
    }
  }
  return null;
}

/** Makes a group, and those above it that are missing. */
export function makeGroup(hierarchy: Hierarchy, path: string): void {
  mkdirSync(join(hierarchy.mount, path), { recursive: true });
}

/** Sets one of a group's files, such as `memory.max`. Throws the kernel's error. */
export function setGroup(hierarchy: Hierarchy, path: string, file: string, value: number): void {
  writeFileSync(join(hierarchy.mount, path, file), String(value));
}

/** The processes in a group and its descendants. A missing group has none. */
export function members(directory: string): readonly number[] {
  if (readIfThere(join(directory, 'cgroup.procs')) === null) return [];
  return [...standingIn(directory), ...children(directory).flatMap((child) => members(child))];
}

/** Every process in the directory's group itself. */
export const standingIn = (directory: string): readonly number[] =>
  (readIfThere(join(directory, 'cgroup.procs')) ?? '').split('\n').filter(Boolean).map(Number);

/**
 * Whether the tree has any live process, according to the kernel, which handles zombies and their threads correctly.
 */
export function populated(directory: string): Evidence<'populated'> {
  try {
    const events = readIfThere(join(directory, 'cgroup.events'));
    // A missing group was empty, because only an empty one can be removed.
    if (events === null) return absent;
    return /^populated 0$/m.test(events) ? absent : seen('populated');
  } catch (error) {
    return unknown(messageOf(error));
  }
}

/** Kills every process in the tree at once, including one that is being forked. */
export function killGroup(directory: string): void {
  if (members(directory).includes(process.pid)) throw new Error(`this process stands in ${directory}`);
  try {
    writeFileSync(join(directory, 'cgroup.kill'), '1');
  } catch (error) {
    if (isErrno(error, 'ENODEV')) return;
    if (!isErrno(error, 'ENOENT', 'EACCES')) throw error;
    killFrozen(directory);
  }
}

/** Kernels before 5.14: frozen processes cannot fork, and SIGKILL reaches them. */
function killFrozen(directory: string): void {
  if (readIfThere(join(directory, 'cgroup.freeze')) === null) return;
  writeFileSync(join(directory, 'cgroup.freeze'), '1');
  for (const pid of members(directory)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if (!isErrno(error, 'ESRCH')) throw error;
    }
  }
  writeFileSync(join(directory, 'cgroup.freeze'), '0');
}

/** Removes a group and its descendants, except those that still have processes. */
export function removeGroup(directory: string): void {
  if (readIfThere(join(directory, 'cgroup.procs')) === null) return;
  for (const child of children(directory)) removeGroup(child);
  try {
    rmdirSync(directory);
  } catch (error) {
    if (!isErrno(error, 'EBUSY', 'ENOENT')) throw error;
  }
}

/** The polling interval in addition to kernel events, because a group that a manager removes at once may send none. */
const POLL_MS = 20;

/** Resolves with the tree's status as soon as it is empty, or after `withinMs` (F25). */
export function whenEmpty(directory: string, withinMs: number, timers: Timers): Promise<Evidence<'populated'>> {
  return new Promise((resolve) => {
    let poll = (): void => {};
    const closeEvents = onEvents(directory, () => look());
    const withdraw = timers.after(withinMs, () => finish());
    const finish = (): void => {
      poll();
      closeEvents?.();
      withdraw();
      resolve(populated(directory));
    };
    const look = (): void => {
      poll();
      if (populated(directory).kind === 'absent') finish();
      else poll = timers.after(POLL_MS, look);
    };
    look();
  });
}

/**
 * Calls the listener when the group fills or empties. Returns a function that unsubscribes, or `null` if it cannot be
 * watched.
 */
export function onEvents(directory: string, listener: () => void): (() => void) | null {
  try {
    const watcher = watch(join(directory, 'cgroup.events'), listener);
    watcher.on('error', listener);
    return () => watcher.close();
  } catch {
    return null;
  }
}

const children = (directory: string): readonly string[] =>
  readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => join(directory, entry.name));

function readIfThere(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENODEV')) return null;
    throw error;
  }
}

/** Enables a controller for the groups below `path`, and in its ancestors if needed. Returns whether it is on. */
export function delegateController(hierarchy: Hierarchy, path: string, controller: string): boolean {
  const directory = join(hierarchy.mount, path);
  const has = (at: string): boolean =>
    (readIfThere(join(at, 'cgroup.controllers')) ?? '').trim().split(' ').includes(controller);
  if (has(directory)) return true;
  if (path === '/' || !delegateController(hierarchy, dirname(path), controller)) return false;
  try {
    writeFileSync(join(dirname(directory), 'cgroup.subtree_control'), `+${controller}`);
  } catch {
    return false;
  }
  return has(directory);
}
