// restic, for off-site backups. No recipe asks for it, so it is not in the store of tools, which deletes unused ones.
import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { delimiter, isAbsolute, join } from 'node:path';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import { removeTree } from '../adapters/files.ts';
import { createLanes } from '../service/work.ts';

const VERSION = '0.18.1';
/** The series whose options, exit codes and locks Idunn knows. */
const SERIES = /^restic 0\.(?:18|19|20)\./;
/** Only the package for x64 is pinned by its hash. On Arm, the channel's index gives the hash. */
const PACKAGE = {
  name: 'restic',
  version: VERSION,
  ...(process.arch === 'x64' && {
    file: 'linux-64/restic-0.18.1-ha8f183a_0.conda#sha256:1e2d4fe6361205cc1e40282284fe616f504999368f5bed1a5791b670a63f451c',
  }),
};

type Environment = Readonly<Record<string, string | undefined>>;

const inTurn = createLanes();

/** Returns the path of restic. The machine's own comes first, because it may be newer. Otherwise it is installed. */
export function provideRestic(
  directory: string,
  environment: Environment,
  signal: AbortSignal = new AbortController().signal,
): Promise<Outcome<string>> {
  const program = join(directory, `restic-${VERSION}`);
  return inTurn(directory, async () => {
    const own = await ownRestic(environment);
    if (own !== null) return ok(own);
    if (existsSync(program)) return ok(program);

    const work = join(directory, 'install');
    await removeTree(work);
    await mkdir(work, { recursive: true, mode: 0o700 });
    try {
      const { openInstaller } = await import('./installer.ts');
      const installed = await (await openInstaller(work, environment, signal)).installProgram(PACKAGE);
      if (installed.ok) return await rename(installed.value, program).then(() => ok(program));
      const remedy = 'Try again, or install restic 0.20 yourself, where the daemon finds it on its PATH.';
      return refused({ ...installed.refusal, remedy });
    } finally {
      await removeTree(work);
    }
  });
}

async function ownRestic({ PATH = '' }: Environment): Promise<string | null> {
  const candidates = PATH.split(delimiter).map((place) => join(place, 'restic'));
  for (const file of candidates.filter((one) => isAbsolute(one) && existsSync(one))) {
    if (SERIES.test((await runToEnd(file, ['version'])).stdout)) return file;
  }
  return null;
}
