// What the kernel shows of running containers: their mounts, their open files and their database servers.
import { readdir, readlink, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import type { DatabaseEngine } from '@idunn/stores/counts';
import { kernelFile } from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import { type Freezable, processesOf } from '../data/freezer.ts';
import { runningContainers } from '../data/thaw.ts';
import type { ProjectPlacement } from '../names.ts';

/** The most open files of a container that are looked at. */
const OPEN_FILE_LIMIT = 4_096;

export type ServerEngine = Exclude<DatabaseEngine, 'other'>;

const SERVER_PROGRAMS: ReadonlyMap<string, ServerEngine> = new Map([
  ['postgres', 'postgres'],
  ['postmaster', 'postgres'],
  ['mysqld', 'mysql'],
  ['mariadbd', 'mysql'],
  ['mongod', 'mongodb'],
]);

/** The running containers of the live project, or of a copy. Empty if Docker does not answer. */
export async function containersAt(
  context: ComposeContext,
  { target, name }: Pick<ProjectPlacement, 'target' | 'name'>,
): Promise<readonly Freezable[]> {
  const found = await runningContainers(context, target, name);
  return found.ok ? found.value : [];
}

export function engineIn(container: Freezable): ServerEngine | undefined {
  for (const pid of processesOf(container)) {
    const engine = SERVER_PROGRAMS.get(kernelFile(`/proc/${pid}/comm`).trim());
    if (engine !== undefined) return engine;
  }
  return undefined;
}

/** What a container mounts, as paths from the top of their file systems. */
function sourcesOf({ pid }: Freezable): readonly string[] {
  const unescape = (text: string): string =>
    text.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
  return kernelFile(`/proc/${pid}/mountinfo`)
    .split('\n')
    .map((line) => unescape(line.split(' ')[3] ?? ''));
}

/** Whether a container mounts this path of the data directory, or a path inside it. */
export const mounts = (container: Freezable, path: string): boolean =>
  sourcesOf(container).some((source) => `${source}/`.includes(`/${path}/`));

/** Whether a container mounts this path of the data directory, or a directory above it. */
export function reaches(container: Freezable, path: string): boolean {
  const above = path.split('/').map((_, at, names) => names.slice(0, at + 1).join('/'));
  return sourcesOf(container).some((source) => above.some((one) => source.endsWith(`/${one}`)));
}

/** The same for a path of the machine. A source lacks the path at which its file system is mounted. */
export const reachesOnMachine = (container: Freezable, path: string): boolean =>
  sourcesOf(container).some((source) => source !== '/' && `${path}/`.includes(`${source}/`));

export async function holdsOpen(containers: readonly Freezable[], file: string): Promise<boolean> {
  const wanted = await stat(file).catch(() => null);
  for (const container of wanted === null ? [] : containers) {
    let left = OPEN_FILE_LIMIT;
    for (const pid of processesOf(container)) {
      const descriptors = (await readdir(`/proc/${pid}/fd`).catch(() => [])).slice(0, left);
      left -= descriptors.length;
      const matches = descriptors.map(async (descriptor) => {
        const link = `/proc/${pid}/fd/${descriptor}`;
        // The name comes first, because a `stat` of any other file could wait for a network disk.
        if (basename(await readlink(link)) !== basename(file)) return false;
        const { dev, ino } = await stat(link);
        return dev === wanted?.dev && ino === wanted.ino;
      });
      if ((await Promise.all(matches.map((match) => match.catch(() => false)))).includes(true)) return true;
    }
  }
  return false;
}
