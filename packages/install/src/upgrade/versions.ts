import { constants, existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, open, readdir, readFile, readlink, rename, rm, stat, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type FleetDirectories, fleetIdIn } from '@idunn/client';
import { STORE_FORMAT, syncToDisk } from '@idunn/kernel';
import { type IdunnInstallation, ownInstallation } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { shellQuoted } from '../shell.ts';

/** A version that a fleet can run. A package is copied, so its root is the copy. Other kinds stay where they are. */
export interface KeptVersion extends IdunnInstallation {
  /** The newest format of the record store that this version opens. */
  readonly storeFormat: number;
  /**
   * The version predates `idunn upgrade`. Its daemon does not report its build, and its command cannot check a fleet.
   */
  readonly unnamed?: true;
}

export type VersionLink = 'current' | 'previous';

export interface FleetLocation {
  readonly located: { readonly directory: string };
  readonly directories: FleetDirectories;
}

/**
 * The directory of the fleet's kept versions. It lies with the releases, because programs with their own users must
 * reach Idunn's launcher.
 */
export const versionsOf = async ({ located, directories }: FleetLocation, id?: string): Promise<string> =>
  join(directories.releases, '.idunn', id ?? (await fleetIdIn(located.directory)) ?? '');

/** The command of the version that the fleet runs. The path stays the same across upgrades, and need not exist yet. */
export const currentCommand = async (fleet: FleetLocation, id?: string): Promise<string> =>
  commandOf(await versionsOf(fleet, id), 'current');

/** Makes this command's version the fleet's current one, unless the fleet already has one. Returns `currentCommand`. */
export async function ensureCurrent(fleet: FleetLocation): Promise<string> {
  const versions = await versionsOf(fleet);
  if ((await linked(versions, 'current')) === null) await point(versions, 'current', await keepOwn(versions));
  return commandOf(versions, 'current');
}

/**
 * The command that starts the fleet's daemon, or `null` if that is the running command. A command in a clone starts the
 * daemon itself until the fleet has a current version.
 */
export async function daemonStarter(fleet: FleetLocation): Promise<string | null> {
  const [versions, own] = [await versionsOf(fleet), ownInstallation()];
  if (own.kind === 'package') await ensureCurrent(fleet);
  const current = await linked(versions, 'current');
  return current === null || current.root === own.root ? null : commandOf(versions, 'current');
}

export const commandOf = (versions: string, name: string): string => join(versions, name, 'bin/idunn');

export async function linked(versions: string, name: string): Promise<KeptVersion | null> {
  const file = join(versions, name, 'kept.json');
  return existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as KeptVersion) : null;
}

/** Moves a link in one durable step. A link that is already correct needs no disk space. */
export async function point(versions: string, link: VersionLink, to: KeptVersion | null): Promise<void> {
  const [path, draft] = [join(versions, link), join(versions, `.${link}-${process.pid}`)];
  await rm(to === null ? path : draft, { force: true });
  if (to !== null && (await readlink(path).catch(() => null)) !== to.build) {
    await symlink(to.build, draft).then(() => rename(draft, path));
  }
  await syncToDisk(versions);
}

export const keepOwn = (versions: string): Promise<KeptVersion> =>
  keep(versions, { ...ownInstallation(), storeFormat: STORE_FORMAT }, [process.execPath, ...process.execArgv]);

/** Stores a version next to the others, atomically. `node` runs a version that has no Node of its own. */
export async function keep(versions: string, version: KeptVersion, node: readonly string[]): Promise<KeptVersion> {
  const known = await linked(versions, version.build);
  if (known !== null) return known;
  const [place, draft] = [join(versions, version.build), join(versions, `.draft-${process.pid}`)];
  const kept = version.kind === 'package' ? { ...version, root: place } : version;
  await makeVersions(versions);
  await removeTree(draft);
  try {
    await makeOpen(draft);
    if (version.kind === 'package') {
      for (const name of ['bin', 'dist', 'package.json']) await copy(join(version.root, name), join(draft, name));
    } else {
      const entry = join(version.root, version.kind === 'clone' ? 'packages/cli/bin/idunn.mjs' : 'idunn.js');
      await makeOpen(join(draft, 'bin'));
      await write(
        commandOf(draft, '.'),
        `#!/bin/sh\nexec ${[...node, entry].map(shellQuoted).join(' ')} "$@"\n`,
        0o755,
      );
    }
    await write(join(draft, 'kept.json'), `${JSON.stringify(kept)}\n`, 0o644);
    await syncToDisk(draft);
    // Another command may have kept the same build meanwhile.
    await rename(draft, place).catch((error: unknown) => (existsSync(place) ? undefined : Promise.reject(error)));
    await syncToDisk(versions);
  } finally {
    await removeTree(draft);
  }
  return kept;
}

/** Creates the versions directory, and its parents with the modes that the daemon would give them. */
export async function makeVersions(versions: string): Promise<void> {
  const releases = dirname(dirname(versions));
  await mkdir(dirname(releases), { recursive: true, mode: 0o755 });
  await mkdir(releases, { recursive: true, mode: 0o700 });
  for (const directory of [dirname(versions), versions]) await makeOpen(directory);
}

/** Creates a directory that every user may read and only the owner may write, regardless of the umask. */
async function makeOpen(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o755);
}

async function copy(from: string, to: string): Promise<void> {
  const status = await stat(from);
  if (status.isDirectory()) {
    await makeOpen(to);
    await Promise.all((await readdir(from)).map((name) => copy(join(from, name), join(to, name))));
  } else {
    await copyFile(from, to, constants.COPYFILE_FICLONE);
    await chmod(to, status.mode & 0o100 ? 0o755 : 0o644);
  }
  await syncToDisk(to);
}

async function write(file: string, text: string, mode: number): Promise<void> {
  await using handle = await open(file, 'wx', 0o600);
  await handle.writeFile(text);
  await handle.chmod(mode);
  await handle.sync();
  await syncToDisk(dirname(file));
}
