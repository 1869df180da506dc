// Describes the mounts of a sandbox, and turns them into bubblewrap's arguments.

import { dirname, join, relative, resolve } from 'node:path/posix';

/** An entry that a program cannot write. A container can have these too. */
export type Shown =
  | { readonly kind: 'read-only'; readonly source: string; readonly destination: string }
  | { readonly kind: 'link'; readonly target: string; readonly destination: string }
  /** Hides a path of Idunn that a mount would otherwise expose. */
  | { readonly kind: 'cover'; readonly what: 'directory' | 'file'; readonly destination: string };

/** One entry in a sandbox's file system. */
export type Mount =
  | Shown
  /** `with-devices` is writable too, and its device files work. */
  | { readonly kind: 'writable' | 'with-devices'; readonly source: string; readonly destination: string }
  /** An empty directory in memory, which every user can write. */
  | { readonly kind: 'memory'; readonly destination: string }
  /** A read-only file with what bubblewrap reads from a descriptor. */
  | { readonly kind: 'text'; readonly descriptor: number; readonly destination: string }
  /** The sandbox's own processes; or only harmless devices, such as `null` and `random`. */
  | { readonly kind: 'proc' | 'dev'; readonly destination: string };

export const readOnly = (destination: string, source = destination): Shown => ({
  kind: 'read-only',
  source,
  destination,
});

export const writable = (destination: string, source = destination): Mount => ({
  kind: 'writable',
  source,
  destination,
});

/** A read-only directory that holds only the mounts below it. */
export const emptied = (destination: string): Shown => ({ kind: 'cover', what: 'directory', destination });

/** The machine's file system as it is. */
export const WHOLE_MACHINE: Mount = { kind: 'with-devices', source: '/', destination: '/' };

export const OWN_PROC: Mount = { kind: 'proc', destination: '/proc' };

export const OWN_PROC_AND_DEV: readonly Mount[] = [
  OWN_PROC,
  { kind: 'dev', destination: '/dev' },
  { kind: 'memory', destination: '/dev/shm' },
];

/** Bubblewrap's arguments for these mounts. Pure. */
export function mountArguments(mounts: readonly Mount[]): readonly string[] {
  const mounted = new Map<string, Mount>();
  const args: string[] = [];
  // Shorter paths come first, so that an outer mount does not hide an inner one.
  for (const [path, mount] of [...byDestination(mounts)].toSorted(([a], [b]) => a.length - b.length)) {
    const outer = mountAt(path, mounted);
    // Skip a path that an outer mount already shows. It may be a link, and bubblewrap refuses to mount on a link.
    if (outer !== undefined && isShownBy(outer, mount)) continue;
    const parent = dirname(path);
    // Bubblewrap would create the missing parents of a mount so that only its own user can enter them.
    if (!mounted.has(parent) && parent !== '/' && mayLackDirectories(outer)) args.push('--dir', parent);
    args.push(...argumentsOf(mount));
    mounted.set(path, mount);
  }

  // A directory becomes read-only last, because bubblewrap creates mount points in it.
  const toRemount = [...mounted.values()].filter(
    (mount) => mount.kind === 'dev' || (mount.kind === 'cover' && mount.what === 'directory'),
  );
  return [...args, ...toRemount.flatMap(({ destination }) => ['--remount-ro', destination])];
}

export const byDestination = (mounts: readonly Mount[]): ReadonlyMap<string, Mount> =>
  new Map(mounts.map((mount) => [resolve('/', mount.destination), mount]));

/** The deepest mount that contains an absolute path. */
export function mountAt(path: string, mounts: ReadonlyMap<string, Mount>): Mount | undefined {
  return mounts.get(path) ?? (path === '/' ? undefined : mountAt(dirname(path), mounts));
}

const isShownBy = (outer: Mount, inner: Mount): boolean =>
  outer.kind === 'read-only' &&
  inner.kind === 'read-only' &&
  join(outer.source, relative(outer.destination, inner.destination)) === inner.source;

const mayLackDirectories = (outer: Mount | undefined): boolean =>
  outer === undefined || !['read-only', 'with-devices', 'link'].includes(outer.kind);

function argumentsOf(mount: Mount): readonly string[] {
  const { destination } = mount;
  switch (mount.kind) {
    case 'read-only':
      return ['--ro-bind', mount.source, destination];
    case 'writable':
      return ['--bind', mount.source, destination];
    case 'with-devices':
      return ['--dev-bind', mount.source, destination];
    case 'link':
      return ['--symlink', mount.target, destination];
    case 'cover':
      if (mount.what === 'file') return ['--ro-bind', '/dev/null', destination];
      // Bubblewrap's root is empty from the start.
      return destination === '/' ? [] : ['--perms', '0755', '--tmpfs', destination];
    case 'memory':
      return ['--perms', '1777', '--tmpfs', destination];
    case 'text':
      return ['--perms', '0444', '--ro-bind-data', `${mount.descriptor}`, destination];
    case 'proc':
    case 'dev':
      return [`--${mount.kind}`, destination];
  }
}
