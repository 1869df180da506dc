import { join } from 'node:path';
import { createGitSource, type GitSource, type GitSourceOptions } from '@idunn/drivers';
import { removeTree } from '@idunn/kernel/ownership';
import { stagesDirectory } from '@idunn/release';
import { readSecret } from '@idunn/system';
import type { HostOptions } from '../options.ts';
import type { HostSystem } from '../system/port.ts';

type SourceOptions = Pick<HostOptions, 'directories' | 'secrets'> &
  Pick<GitSourceOptions, 'clock' | 'reading' | 'subjects'> &
  Pick<NonNullable<GitSourceOptions['privateOrigins']>, 'access'>;

/** Reads repositories with this machine's git, ssh and sandbox. */
export async function openSource(system: HostSystem, options: SourceOptions): Promise<GitSource> {
  const { directories, secrets, access, ...rest } = options;
  const find = (name: string): string | null => system.findProgram(name);
  const keys = join(directories.runtime, 'deploy-keys');
  // A crash during a fetch may have left a deploy key.
  await removeTree(keys);
  return createGitSource({
    ...rest,
    ...placesOf(system, directories),
    pushes: join(directories.state, 'pushes'),
    privateOrigins: { access, readSecret: (secret) => readSecret(secret, secrets), ssh: { find, keys } },
  });
}

/** Reads the object caches beside a running daemon. It has no credentials, so it reaches no private origin. */
export const cachedSource = (
  system: HostSystem,
  { directories, ...rest }: Pick<SourceOptions, 'directories' | 'clock' | 'reading'>,
): Pick<GitSource, 'cachedRecipe'> => createGitSource({ ...rest, ...placesOf(system, directories) });

const placesOf = (
  system: HostSystem,
  { cache }: SourceOptions['directories'],
): Pick<GitSourceOptions, 'git' | 'bubblewrap' | 'cache' | 'stages'> => ({
  git: system.findProgram('git') ?? 'git',
  bubblewrap: () => system.findProgram('bwrap'),
  cache: join(cache, 'git'),
  stages: stagesDirectory(cache),
});
