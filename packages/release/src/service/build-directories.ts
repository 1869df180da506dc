import type { Directories } from '@idunn/config';
import { keptStageDirectory } from '../adapters/kept-stages.ts';
import { recordIn } from '../adapters/release-record.ts';
import { releaseDirectory, releasesIn } from '../adapters/release-store.ts';
import { stepCacheDirectory } from '../cache/step-cache.ts';
import { toolCacheDirectory } from '../cache/tool-caches.ts';
import { uploadsDirectory } from '../prebuilt/uploads.ts';

interface BuildDirectory {
  /** `caches` are those that `freeCaches` deletes. */
  readonly kind: 'releases' | 'caches';
  readonly target: string;
  readonly path: string;
}

const PLACES = [
  ['releases', keptStageDirectory],
  ['releases', uploadsDirectory],
  ['caches', stepCacheDirectory],
  ['caches', toolCacheDirectory],
] as const;

/** The directories of these targets' releases and build caches. Some may not exist. */
export async function buildDirectories(
  { cache, releases }: Pick<Directories, 'cache' | 'releases'>,
  targets: readonly string[],
): Promise<BuildDirectory[]> {
  const found: BuildDirectory[] = [];
  for (const release of await releasesIn(releases)) {
    const path = releaseDirectory(releases, release);
    const target = (await recordIn(path))?.target;
    if (target !== undefined && targets.includes(target)) found.push({ kind: 'releases', target, path });
  }
  for (const [kind, placeOf] of PLACES) {
    found.push(...targets.map((target) => ({ kind, target, path: placeOf(cache, target) })));
  }
  return found;
}
