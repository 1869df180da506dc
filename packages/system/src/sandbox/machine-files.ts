// The file system of a program that may read the machine, as it does when it is live.

import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDirectory } from '../files.ts';
import type { Shown } from './mounts.ts';
import { byDestination, emptied, type Mount, mountAt, OWN_PROC_AND_DEV, readOnly, writable } from './mounts.ts';
import { type OwnFiles, TEMPORARY } from './own-files.ts';
import { isBelow } from './view.ts';

/** Where servers keep their sockets. MySQL on Fedora and its relatives has it beside its data. */
export const SOCKET_DIRECTORIES = ['/run', '/var/lib/mysql'];

export interface MachineFiles extends OwnFiles {
  /** Mounts that disconnect the machine's sockets and named pipes: see `machine-overlays.ts`. */
  readonly overlays?: readonly Shown[];
  /** Sockets to mask, where no other mount keeps the program from them. */
  readonly sockets?: readonly string[];
  /** A write to a hidden directory fails. Otherwise it goes to memory. */
  readonly isStrict?: boolean;
}

/** The read-only machine without the hidden paths, and with the program's own files. */
export function machineFiles(files: MachineFiles): readonly Mount[] {
  const { temporary, overlays = [], sockets = [], isStrict = false } = files;
  const hidden = realPaths(files.hidden);
  const replaced = temporary === undefined ? [] : realPaths(TEMPORARY);
  const covered = [...hidden, ...replaced];
  const isCovered = (path: string): boolean => covered.some((directory) => isBelow(path, directory));
  // A link inside a covered directory disappears, so a path through it needs its own mount.
  const mountPathsFor = (path: string): readonly string[] =>
    existsSync(path) ? [realpathSync(path), ...(isCovered(path) ? [path] : [])] : [];

  const read = [
    ...files.programs.flatMap((path) => installationOf(path, covered)),
    ...files.read.flatMap(mountPathsFor),
  ];
  const mounts = [
    ...(files.root === undefined ? [readOnly('/')] : machineIn(files.root)),
    ...overlays,
    ...OWN_PROC_AND_DEV,
    ...hidden.map((path) => cover(path, isStrict)),
    ...replaced.map((path) => writable(path, temporary)),
    ...read.map((path) => readOnly(path)),
    ...Object.entries(files.write).flatMap(([at, source]) => mountPathsFor(at).map((path) => writable(path, source))),
  ];
  return [...mounts, ...masksFor(sockets, mounts)];
}

export const realPaths = (paths: readonly string[]): string[] =>
  paths.filter(existsSync).map((path) => realpathSync(path));

/** The read-only machine in a writable `/`, where a program can make a directory such as /data. */
function machineIn(root: string): readonly Mount[] {
  const entries = readdirSync('/', { withFileTypes: true }).map((entry): Mount => {
    const path = `/${entry.name}`;
    return entry.isSymbolicLink() ? { kind: 'link', target: readlinkSync(path), destination: path } : readOnly(path);
  });
  return [writable('/', root), ...entries];
}

function cover(destination: string, isStrict: boolean): Mount {
  if (!isDirectory(destination)) return { kind: 'cover', what: 'file', destination };
  return isStrict ? emptied(destination) : { kind: 'memory', destination };
}

/**
 * The paths to mount so that a program in a covered directory can still run. That is the parent of its `bin`, which has
 * the libraries, or only the file if that parent would expose a whole covered directory.
 */
function installationOf(program: string, covered: readonly string[]): readonly string[] {
  return [program, ...realPaths([program])].flatMap((file) => {
    const coveringPaths = covered.filter((path) => isBelow(file, path));
    const prefix = dirname(dirname(file));
    if (coveringPaths.length === 0) return [];
    return coveringPaths.every((path) => isBelow(dirname(prefix), path)) ? prefix : file;
  });
}

function masksFor(sockets: readonly string[], mounts: readonly Mount[]): readonly Mount[] {
  const mountsByPath = byDestination(mounts);
  return sockets.flatMap(socketAt).flatMap((destination) => {
    const outer = mountAt(destination, mountsByPath);
    const showsMachineFile = outer?.kind === 'read-only' && outer.source === outer.destination;
    return showsMachineFile ? ({ kind: 'cover', what: 'file', destination } as const) : [];
  });
}

/** The real path of a socket. One that is gone or that Idunn cannot reach needs no mask. */
function socketAt(path: string): readonly string[] {
  try {
    const real = realpathSync(path);
    return lstatSync(real).isSocket() ? [real] : [];
  } catch {
    return [];
  }
}
