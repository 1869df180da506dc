import { readFile, realpath, stat } from 'node:fs/promises';
import { machine } from 'node:os';
import { join } from 'node:path';
import type { RunnerGrant } from '@idunn/config';
import { isWithin } from '@idunn/kernel';
import type { DigestMemo } from '../adapters/digest-memo.ts';

/** Tools that installers start by name, although no recipe lists them. */
const TOOLCHAIN = 'node npm python python3 pip pip3 cc c++ gcc g++ clang ld make cmake rustc cargo go java ruby';
const DEFAULT_PATH = '/usr/local/bin:/usr/bin:/bin';

/** The facts about the machine that a step's result depends on, by name. A missing tool has no entry. */
export async function toolsOf(grant: RunnerGrant, digests: DigestMemo): Promise<Readonly<Record<string, string>>> {
  // A container's tools come from its image, whose digest is in the grant.
  if (grant.kind === 'container') return { machine: machine() };
  const pathDirectories = (grant.environment['PATH'] ?? DEFAULT_PATH).split(':').filter((path) => path.startsWith('/'));
  const toolchainPaths = pathDirectories.flatMap((directory) =>
    TOOLCHAIN.split(' ').map((name) => join(onHost(grant, directory), name)),
  );
  const tools: Record<string, string> = {
    machine: machine(),
    system: await readFile('/etc/os-release', 'utf8').catch(() => ''),
  };
  for (const path of new Set([...Object.values(grant.allowedPrograms), ...toolchainPaths])) {
    const real = await realpath(path).catch(() => null);
    const stats = real === null ? null : await stat(real);
    if (real === null || stats?.isFile() !== true) continue;
    // Include the modification time, because npm and pip are small scripts whose content stays the same between
    // versions.
    tools[path] = `${real} ${stats.mtimeMs} ${await digests.digest(real).catch(() => 'unreadable')}`;
  }
  return tools;
}

/** Maps a directory that a step sees to its path on the host. */
function onHost(grant: RunnerGrant, directory: string): string {
  const mounts = grant.kind === 'bubblewrap' ? grant.mounts : [];
  const mount = mounts.findLast(({ destination }) => isWithin(directory, destination));
  return mount === undefined ? directory : join(mount.source, directory.slice(mount.destination.length));
}
