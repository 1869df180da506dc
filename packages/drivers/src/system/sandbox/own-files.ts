import { existsSync, globSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findBubblewrap } from './find.ts';
import { installationsOf } from './installations.ts';
import { covers, isBelow, type Shown, systemView } from './view.ts';

/** What languages and servers read at run time, beyond what a build step sees. */
const SETTINGS = [
  '/etc/{passwd,group,hosts,timezone,papersize,java,python3*,ImageMagick-*,php.ini,php.d,crypto-policies}',
  '/var/cache/fontconfig',
  '/sys/devices/system/cpu',
];

/** All that an isolated program sees besides the system. Paths are absolute, and Idunn or the binding chose them. */
export interface OwnFiles {
  /** Idunn's own directories, all states, and the files of secrets. They may lie below a path that is shown. */
  readonly hidden: readonly string[];
  /** Programs of the machine, which are shown with their libraries. */
  readonly programs: readonly string[];
  /** The binding's `PATH` and certificates name more of those. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly read: readonly string[];
  /** The source of each writable path. */
  readonly write: Readonly<Record<string, string>>;
  /** The directory that it sees as /tmp and /var/tmp. Without one, they are in memory. */
  readonly temporary?: string;
}

/** The bubblewrap arguments for a file system that holds only the system's programs and these files. */
export async function ownFilesWords(files: OwnFiles): Promise<string[]> {
  const { hidden, programs, environment = {}, read, write, temporary } = files;
  const base = await systemView();
  const allowedPrograms = Object.fromEntries(programs.entries());
  const system = [...base, ...(await installationsOf({ allowedPrograms, environment }, base, hidden))];
  const isInSystem = (path: string): boolean => system.some(({ destination }) => isBelow(path, destination));
  const readable = [...globSync(SETTINGS), ...programs, ...read];
  const own = [...new Set(readable.filter(existsSync).flatMap(namesOf))]
    .filter((path) => !isInSystem(path) || hidden.some((over) => isBelow(path, over)))
    .map((path): Shown => ({ kind: 'read-only', source: path, destination: path }));
  const shown = [...system, ...(await covers([...system, ...own], hidden)), ...own];
  const mounts = [
    ...shown.map((one) => ({ path: one.destination, words: wordsOf(one) })),
    ...['/tmp', '/var/tmp'].map((path) => ({ path, words: temporary ? ['--bind', temporary] : ['--tmpfs'] })),
    ...Object.entries(write).flatMap(([at, source]) =>
      namesOf(at).map((path) => ({ path, words: ['--bind', source] })),
    ),
  ];
  return [
    ...'--dev /dev --chmod 1777 /dev/shm --proc /proc'.split(' '),
    // The deeper mount wins. Bubblewrap would create the parents of a mount so that only root can enter them.
    ...mounts
      .toSorted((a, b) => a.path.length - b.path.length)
      .flatMap(({ path, words }) => ['--dir', dirname(path), ...words, path]),
  ];
}

/** A link on the way to a path is not shown, so the path is mounted under both its names. */
export const namesOf = (path: string): string[] => [...new Set([path, existsSync(path) ? realpathSync(path) : path])];

function wordsOf(shown: Shown): readonly string[] {
  if (shown.kind === 'link') return ['--symlink', shown.target];
  if (shown.kind === 'read-only') return ['--ro-bind', shown.source];
  return shown.what === 'directory' ? ['--tmpfs'] : ['--ro-bind', '/dev/null'];
}

/** The argv prefix for a program that ends with the daemon, and that has no network. */
export const offlineSandbox = (bubblewrap: string, mounts: readonly string[], cwd: string): readonly string[] => [
  bubblewrap,
  '--unshare-net',
  '--unshare-pid',
  '--unshare-ipc',
  '--die-with-parent',
  ...mounts,
  '--chdir',
  cwd,
  '--',
];

/** The argv prefix of a throwaway server that a preview's code talks to, and might take over. It starts in `home`. */
export async function serverSandbox(program: string, home: string, ...more: string[]): Promise<readonly string[]> {
  const bubblewrap = findBubblewrap();
  if (bubblewrap === null) throw new Error('a server for a preview needs bubblewrap, which is not installed');
  const write = Object.fromEntries([home, ...more].map((path) => [path, path]));
  const read = namesOf(program).map((path) => join(path, '../../share'));
  return offlineSandbox(bubblewrap, await ownFilesWords({ hidden: [], programs: [program], read, write }), home);
}
