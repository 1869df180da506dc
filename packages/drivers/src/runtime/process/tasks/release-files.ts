import { dirname } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { hostInterpreters, toolsDirectory } from '@idunn/release';
import type { OwnFiles } from '@idunn/system';

/** What each program of a release needs in a sandbox: the release, its interpreters and the installed tools. */
export function releaseFiles(
  launch: LaunchContract,
  release: string,
  moreToRead: readonly string[],
): Pick<OwnFiles, 'programs' | 'environment' | 'read'> {
  const literals = Object.entries(launch.environment).flatMap(([name, value]) =>
    'literal' in value ? [[name, value.literal] as const] : [],
  );
  return {
    programs: hostInterpreters(launch).map(({ path }) => path),
    environment: Object.fromEntries(literals),
    read: [release, toolsDirectory(dirname(release)), ...moreToRead],
  };
}
