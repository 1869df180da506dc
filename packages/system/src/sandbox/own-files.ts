import { existsSync, globSync, realpathSync } from 'node:fs';
import { installationsOf } from './installations.ts';
import { type Mount, OWN_PROC_AND_DEV, readOnly, writable } from './mounts.ts';
import { covers, isBelow, systemView } from './view.ts';

/** What languages and servers read at run time, beyond what a build step sees. */
const SETTINGS = [
  '/etc/{passwd,group,hosts,timezone,papersize,java,python3*,ImageMagick-*,php.ini,php.d,crypto-policies}',
  '/var/cache/fontconfig',
  '/sys/devices/system/cpu',
];

export const TEMPORARY = ['/tmp', '/var/tmp'];

/** The files that belong to a program in a sandbox. Paths are absolute, and Idunn or the binding chose them. */
export interface OwnFiles {
  /** Idunn's own directories, all states, and the files of secrets. They may lie below a path that is shown. */
  readonly hidden: readonly string[];
  /** Programs of the machine, which are shown with their libraries. */
  readonly programs: readonly string[];
  /** The binding's variables. Its `PATH` and its certificate settings name more files to show. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly read: readonly string[];
  /** The source of each writable path. */
  readonly write: Readonly<Record<string, string>>;
  /** The directory that the program sees as /tmp and /var/tmp. Without one, they are in memory. */
  readonly temporary?: string;
  /** A writable directory that the program sees as `/`. */
  readonly root?: string | undefined;
}

/** A file system that holds only the system's programs and these files. */
export async function ownFiles(files: OwnFiles): Promise<readonly Mount[]> {
  const { hidden, programs, environment = {}, read, write, temporary, root } = files;
  const base = await systemView();
  const allowedPrograms = Object.fromEntries(programs.entries());
  const system = [...base, ...(await installationsOf({ allowedPrograms, environment }, base, hidden))];
  const isInSystem = (path: string): boolean => system.some(({ destination }) => isBelow(path, destination));
  const readable = [...globSync(SETTINGS), ...programs, ...read];
  const own = [...new Set(readable.filter(existsSync).flatMap(namesOf))]
    .filter((path) => !isInSystem(path) || hidden.some((over) => isBelow(path, over)))
    .map((path) => readOnly(path));
  return [
    ...(root === undefined ? [] : [writable('/', root)]),
    ...OWN_PROC_AND_DEV,
    ...system,
    ...(await covers([...system, ...own], hidden)),
    ...own,
    ...TEMPORARY.map((path): Mount => (temporary ? writable(path, temporary) : { kind: 'memory', destination: path })),
    ...Object.entries(write).flatMap(([at, source]) => namesOf(at).map((path) => writable(path, source))),
  ];
}

/** A link on the way to a path is not shown, so the path is mounted under both its names. */
export const namesOf = (path: string): string[] => [...new Set([path, existsSync(path) ? realpathSync(path) : path])];
