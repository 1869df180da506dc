import { readFile, realpath, stat } from 'node:fs/promises';
import { machine } from 'node:os';
import { join } from 'node:path';
import type { DigestMemo } from '../adapters/digest-memo.ts';
import type { RunnerGrant } from '../model/plan.ts';
import { isWithin } from './listing.ts';

/** What installers start by name, although no recipe mentions it. */
const TOOLCHAIN = 'node npm python python3 pip pip3 cc c++ gcc g++ clang ld make cmake rustc cargo go java ruby';
const DEFAULT_PATH = '/usr/local/bin:/usr/bin:/bin';

/** The machine as far as a step's result depends on it, by name. A tool that is not there has no entry. */
export async function toolsOf(grant: RunnerGrant, digests: DigestMemo): Promise<Readonly<Record<string, string>>> {
  // Its tools are those of its image, whose digest is in the grant.
  if (grant.kind === 'container') return { machine: machine() };
  const searched = (grant.environment['PATH'] ?? DEFAULT_PATH).split(':').filter((path) => path.startsWith('/'));
  const named = searched.flatMap((directory) =>
    TOOLCHAIN.split(' ').map((name) => join(onHost(grant, directory), name)),
  );
  const tools: Record<string, string> = {
    machine: machine(),
    system: await readFile('/etc/os-release', 'utf8').catch(() => ''),
  };
  for (const path of new Set([...Object.values(grant.allowedPrograms), ...named])) {
    const real = await realpath(path).catch(() => null);
    const found = real === null ? null : await stat(real);
    if (real === null || found?.isFile() !== true) continue;
    // The time counts too: npm and pip are small scripts that stay the same from version to version.
    tools[path] = `${real} ${found.mtimeMs} ${await digests.digest(real).catch(() => 'unreadable')}`;
  }
  return tools;
}

/** Where a directory that a step sees is on the machine. */
function onHost(grant: RunnerGrant, directory: string): string {
  const mounts = grant.kind === 'bubblewrap' ? grant.mounts : [];
  const mount = mounts.findLast(({ destination }) => isWithin(directory, destination));
  return mount === undefined ? directory : join(mount.source, directory.slice(mount.destination.length));
}
