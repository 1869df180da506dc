// Lets a folder without Git be deployed like a clone.
import { constants } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProjectClone } from './project-clone.ts';

/** Names the services that were deployed from a folder, one a line. */
export const SERVICES_FILE = '.idunn-service';

/** `O_NOFOLLOW` keeps root from writing through another user's symbolic link. */
const APPEND = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NOFOLLOW;

export const isEnvFile = (path: string): boolean =>
  /(?:^|\/)\.env(?:rc|\.[^/]*)?$|\.env$/.test(path) && !/\.(?:example|sample|template|dist)$/.test(path);

export const servicesOfFolder = async (top: string): Promise<readonly string[]> =>
  (await readFile(join(top, SERVICES_FILE), 'utf8').catch(() => '')).match(/\S+/g) ?? [];

/**
 * `named` lists the files of `--compose`. With that option no service is remembered, because the folder may be an
 * unrelated one, such as Downloads.
 */
export function projectFolder(top: string, named: readonly string[] = []): ProjectClone {
  return {
    top,
    prefix: '',
    isFolder: true,
    committed: async () => [...(await readdir(top).catch(() => [])), ...named].filter((path) => !isEnvFile(path)),
    uncommitted: async () => [],
    tracked: async () => null,
    unlikeCommit: async () => ({ lfs: [], hidden: [] }),
    hasAnyOf: async () => false,
    service: async () => (await servicesOfFolder(top))[0] ?? null,
    async rememberService(_directory, name) {
      if (named.length > 0 || (await servicesOfFolder(top)).includes(name)) return;
      // Ignore a failure. In a read-only folder, the user names the file with --compose each time.
      await writeFile(join(top, SERVICES_FILE), `${name}\n`, { flag: APPEND }).catch(() => undefined);
    },
  };
}
