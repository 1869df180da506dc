import { existsSync } from 'node:fs';
import { glob, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Directories, RootKind } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { KEPT, STEPS, TOOL_CACHES } from '../cache/directory-names.ts';
import { toolsDirectory } from '../tools/store.ts';
import { diskErrorAsNull } from './kept-stages.ts';
import { followLink, makeFolder, makeLink, rootLink, rootLinksIn } from './root-links.ts';

/** For each kind of root, a glob of the target's files in the fleet's cache that such a root replaces. */
const CACHED: { readonly [Kind in RootKind]?: (target: string) => string } = {
  source: (target) => `git/{.,reader-*}/${target}.{git,modules,pushed}`,
  cache: (target) => `{${KEPT},${STEPS},${TOOL_CACHES}}/${target}`,
  output: (target) => `stages/${target}-${'[0-9a-f]'.repeat(64)}`,
};

export type Roots = ReturnType<typeof createRoots>;

/** Keeps the folders that services have in their own roots. Every call can be repeated. */
export function createRoots({ cache, releases }: Pick<Directories, 'cache' | 'releases'>) {
  const linkOf = (target: string, kind: string): string => rootLink(cache, `${target}.${kind}`);
  const current = (target: string, kind: RootKind): string | undefined => followLink(linkOf(target, kind)) ?? undefined;
  return {
    current,

    /**
     * Sends the target's new files to `folder`, or to the fleet's directory if it is `undefined`. If that changes the
     * directory, the old caches are deleted.
     */
    async use(target: string, kind: RootKind, folder: string | undefined): Promise<void> {
      if (folder !== undefined) {
        // This link lets `remove` find the folder even after the binding has stopped naming it.
        await makeLink(rootLink(releases, `${target}.${digestBytes(folder).slice(-16)}`), folder);
        await makeFolder(folder);
        // Sandboxes look for the languages beside a release.
        if (kind === 'release') await makeLink(rootLink(folder, 'tools'), toolsDirectory(releases));
      }
      const [pattern, old] = [CACHED[kind], current(target, kind)];
      if (pattern === undefined || old === folder) return;
      if (old !== undefined) await removeTree(old);
      for await (const path of glob(pattern(target), { cwd: cache })) await removeTree(join(cache, path));
      await rm(linkOf(target, kind), { force: true });
      if (folder !== undefined) await makeLink(linkOf(target, kind), folder);
    },

    /** Deletes every folder that the target has had. Files that were set aside from a release stay. */
    async remove(target: string): Promise<void> {
      for (const kind of Object.keys(CACHED)) await rm(linkOf(target, kind), { force: true });
      for (const name of (await rootLinksIn(releases)).filter((one) => one.startsWith(`${target}.`))) {
        const folder = followLink(rootLink(releases, name));
        // The link is made first, so it may name a mistyped root that cannot even be opened.
        if (folder !== null && existsSync(folder)) {
          await removeTree(folder.endsWith('.release') ? rootLink(folder) : folder);
          await rmdir(folder).catch(diskErrorAsNull);
        }
        await rm(rootLink(releases, name), { force: true });
      }
    },
  };
}
