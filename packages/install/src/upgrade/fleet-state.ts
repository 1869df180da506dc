// Keeps track of the versions of Idunn that a fleet has installed, and of an upgrade that is in progress.

import { existsSync } from 'node:fs';
import { readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { Version } from '@idunn/client';
import { replaceFile } from '@idunn/kernel';
import { installationAt, ownInstallation } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import type { Standing } from './choose.ts';
import { examine, processes } from './processes.ts';
import type { Intent } from './steps.ts';
import { type KeptVersion, keep, linked } from './versions.ts';

const INTENT = 'upgrade.json';

export async function pendingIn(versions: string): Promise<Intent | null> {
  const file = join(versions, INTENT);
  return existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as Intent) : null;
}

export async function saveIntent(versions: string, intent: Intent | null): Promise<void> {
  if (intent === null) return removeTree(join(versions, INTENT));
  const written = await replaceFile(join(versions, INTENT), `${JSON.stringify(intent)}\n`);
  if (written.kind !== 'durable') throw Object.assign(new Error(written.because), { syscall: 'write' });
}

/** Reads the fleet's versions. If the daemon runs from another location, that version is kept as the fallback. */
export async function standingOf(versions: string, daemon: Version | null): Promise<Standing> {
  const current = await linked(versions, 'current');
  const fallback = intact(daemon === null ? current : await keepRunning(versions, daemon));
  const named = daemon === null ? current : { version: daemon.version, build: daemon.build ?? fallback?.build ?? null };
  return {
    pending: await pendingIn(versions),
    from: named === null ? null : { version: named.version, build: named.build },
    answers: daemon !== null,
    fallback,
    previous: intact(await linked(versions, 'previous')),
  };
}

/** Returns `null` if the version's files have changed or are gone, as when a clone was rebuilt or deleted. */
const intact = (version: KeptVersion | null): KeptVersion | null =>
  version !== null && installationAt(version)?.build === version.build ? version : null;

async function keepRunning(versions: string, daemon: Version): Promise<KeptVersion | null> {
  const { installation, node } = await examine(daemon);
  if (daemon.build !== undefined && installation === null) return linked(versions, daemon.build);
  // The version that runs this code always reports its build. A daemon that reports none was therefore started from
  // other files, even if it has the same directory.
  if (installation === null || (daemon.build === undefined && installation.root === ownInstallation().root))
    return null;
  const unnamed = daemon.build === undefined ? { unnamed: true as const } : {};
  // Take the daemon's word for its version, because its clone may be at another commit by now.
  const { version, storeFormat = 1 } = daemon;
  return keep(versions, { ...installation, version, storeFormat, ...unnamed }, [node]);
}

/**
 * Deletes the versions that are neither linked nor running, the copies of the record store that no fallback needs, and
 * the temporary directories of processes that have ended.
 */
export async function prune(versions: string, state: string): Promise<void> {
  const pending = await pendingIn(versions);
  const previous = await linked(versions, 'previous');
  const needed = [await linked(versions, 'current'), previous, pending?.to, pending?.fallback];
  for (const name of existsSync(state) ? await readdir(state) : []) {
    const build = /^records\.sqlite\.of-([0-9a-f]{12})/.exec(name)?.[1];
    const isFallback = [previous, pending?.fallback].some((version) => version?.build === build);
    if (build !== undefined && !isFallback) await removeTree(join(state, name));
  }

  const running = await processes();
  for (const name of await readdir(versions)) {
    const path = join(versions, name);
    const creatorPid = /^\.[a-z]+-(\d+)$/.exec(name)?.[1];
    if (creatorPid !== undefined && !existsSync(`/proc/${creatorPid}`)) await removeTree(path);
    if (!/^[0-9a-f]{12}$/.test(name) || needed.some((version) => version?.build === name)) continue;
    if (running.some(({ executable, words }) => [executable, ...words].some((word) => word.includes(`/${name}/dist/`))))
      continue;
    // Rename first, so that a partly deleted version never looks complete.
    const gone = join(versions, `.gone-${process.pid}`);
    await rename(path, gone);
    await removeTree(gone);
  }
}
